using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Lets a voter continue the cluster with the metadata that it has, although there has been more. It writes one snapshot, far beyond
/// anything that was lost, once the operator has agreed to the plan. See docs/design/damage.md#older-metadata. The constructor and methods
/// block.
/// </summary>
internal sealed class MetadataRecovery
{
    private const string Plan = "plan";
    private const int NamesMax = 20;

    private readonly IFileSystem files;
    private readonly RaftNodeOptions options;
    private readonly LogDirectory directory;
    private readonly OffsetAndEpoch reached;
    private readonly MetadataDelta replayed = new(MetadataImage.Empty);
    private readonly HashSet<Uuid> deleted = [];
    private readonly ContinuedMetadata metadata;
    private OffsetAndEpoch end;
    private bool hasDynamicVoters;

    /// <summary>Reads the intact metadata and lists the logs of the node. Changes nothing.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="options">The options of the replica.</param>
    /// <param name="directory">The directory of the metadata log.</param>
    /// <param name="snapshot">The latest intact snapshot; null if there is none.</param>
    /// <param name="chain">The intact records after it.</param>
    /// <param name="reached">How far the log is known to have reached.</param>
    public MetadataRecovery(
        IFileSystem files,
        RaftNodeOptions options,
        LogDirectory directory,
        OffsetAndEpoch? snapshot,
        List<LogPiece> chain,
        OffsetAndEpoch reached
    )
    {
        (this.files, this.options, this.directory, this.reached) = (files, options, directory, reached);
        hasDynamicVoters = options.ConfiguredVoters.Count == 0;
        if (snapshot is { } id)
            ReadSnapshot(id);
        chain.ForEach(ReadLog);
        if (replayed.InTransaction)
            replayed.Replay(new AbortTransactionRecord());
        if (replayed.Apply(MetadataProvenance.Empty).Features.MetadataVersion is null)
            Replay(BootstrapMetadata.Records(MetadataVersion.Latest));
        IEnumerable<LocalReplica> logs =
            from each in directory.OfSameNode
            where !each.IsOffline
            from log in each.ListLogs()
            where log.Partition != RaftNode.Partition && !deleted.Contains(log.TopicId)
            select new LocalReplica(log.Partition, log.TopicId, each.Id);
        metadata = new ContinuedMetadata(replayed.Apply(MetadataProvenance.Empty), options.NodeId, logs, options.InternalPartitions);
    }

    /// <summary>Gets the setting with which a node shows its plan, and does not start.</summary>
    public static string PlanSetting => $"{MoldauKeys.MetadataRecover.Name}={Plan}";

    // Belongs to this state of this cluster, so that a setting that was left in a file agrees to nothing later.
    private string Token =>
        ConsentCode.OfIncident(FormattableString.Invariant($"{options.ClusterId} {end.Offset} {reached.Offset} {reached.Epoch}"));

    private string Loss =>
        reached.Offset == ReplicaLoss.UnknownOffset || reached.Offset <= end.Offset
            ? $"any changes from offset {end.Offset} on"
            : $"the changes from offset {end.Offset} to {reached.Offset - 1}";

    /// <summary>Returns what the recovery would do, and how to agree to it.</summary>
    public string Describe()
    {
        if (directory.OfSameNode.FirstOrDefault(static each => each.IsOffline) is { } offline)
            return $"The node cannot continue with the metadata that it has while {offline.Path} is offline: repair or replace that directory";
        string[] steps =
        [
            $"gives up {Loss}, so that later changes of topics, configs, ACLs, users and quotas are undone",
            .. Listed("gives up the later records of log directories that are older copies", OlderDirectories()),
            "suspends retention and compaction",
            .. Listed("takes topics from their logs on this node, without their configs", metadata.Adopted),
            .. Listed("leaves topics with several replicas without leaders until 'moldau topic elect --unclean'", metadata.Leaderless),
            .. hasDynamicVoters ? ["makes this node the only voter"] : (string[])[],
        ];
        return "To continue with the metadata that this node has, stop all other nodes, and start this one once with "
            + $"{MoldauKeys.MetadataRecover.Name}={Token}. That {string.Join("; ", steps)}";
    }

    /// <summary>Returns whether the setting agrees to this plan, and does not belong to another one.</summary>
    /// <exception cref="MetadataLogCorruptException">The setting asks for the plan, or the plan is impossible.</exception>
    public bool IsAgreed(string setting)
    {
        if (options.Endpoints.Count == 0)
            throw new MetadataLogCorruptException(
                options.Folder,
                $"{MoldauKeys.MetadataRecover.Name} is set, and this node is no controller"
            );
        bool isAgreed = ConsentCode.Matches(setting, Token);
        if (setting == Plan || (isAgreed && directory.OfSameNode.Any(static each => each.IsOffline)))
            throw new MetadataLogCorruptException(options.Folder, $"{PlanSetting} is set, and nothing has been changed. {Describe()}");
        if (!isAgreed)
            directory.Logger.RecoveryNotAgreed(MoldauKeys.MetadataRecover.Name, setting);
        return isAgreed;
    }

    /// <summary>Writes the snapshot.</summary>
    public void Run()
    {
        long lost = reached.Offset == ReplicaLoss.UnknownOffset ? 0 : Math.Max(0, reached.Offset - end.Offset),
            nowMs = directory.NowMs;
        int epoch = checked(reached.Epoch + ReplicaLoss.RecoveryEpochJump);
        var id = new OffsetAndEpoch(end.Offset + lost + ContinuedMetadata.OffsetJump, epoch);
        VoterSet? voters = hasDynamicVoters ? new VoterSet([options.Core.LocalVoter]) : null;
        using var writer = new SnapshotWriter(files, options.Folder, id, nowMs, (short)(hasDynamicVoters ? 1 : 0), voters, nowMs);
        writer.Complete(metadata.Records(id.Offset, lost, $"{Loss} were given up, and the log continues at {id.Offset}"));
    }

    private string[] OlderDirectories()
    {
        long latest = directory.OfSameNode.Max(static each => each.RecordedBrokerEpoch);
        return
        [
            .. directory
                .OfSameNode.Where(each => each.RecordedBrokerEpoch >= 0 && each.RecordedBrokerEpoch < latest)
                .Select(static each => each.Path),
        ];
    }

    private static string[] Listed(string step, IReadOnlyList<string> names) =>
        names.Count == 0
            ? []
            :
            [
                $"{step} ({string.Join(", ", names.Take(NamesMax))}{(names.Count > NamesMax ? $" and {names.Count - NamesMax} more" : "")})",
            ];

    private void ReadSnapshot(OffsetAndEpoch id)
    {
        end = id;
        if (SnapshotCheck.Run(files, Path.Join(options.Folder, SnapshotNames.Of(id)), id.Offset) is { } header)
            SnapshotSurvey.MendOrDelete(files, header);
        using SnapshotReader snapshot = SnapshotReader.Open(files, options.Folder, id);
        hasDynamicVoters |= snapshot.Voters is not null;
        Replay(snapshot.Records());
    }

    private void ReadLog(LogPiece piece)
    {
        ReadOnlyMemory<byte> bytes = piece.Read(files, end.Offset);
        hasDynamicVoters |= ControlRecordCodec.OutlineAll(bytes).Batches.Any(static batch => batch.Voters is not null);
        for (var batches = new RecordBatchEnumerator(bytes.Span); batches.MoveNext(); )
            Replay(MetadataBatches.Decode(bytes.Slice(batches.Position, batches.Current.SizeInBytes)).Records);
        end = piece.End;
    }

    private void Replay(IEnumerable<MetadataRecord> records)
    {
        foreach (MetadataRecord record in records)
        {
            replayed.Replay(record.Message);
            if (record.Message is RemoveTopicRecord removed)
                deleted.Add(removed.TopicId);
        }
    }
}

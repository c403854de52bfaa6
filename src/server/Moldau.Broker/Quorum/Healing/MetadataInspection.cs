using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Inspection;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Checks the files of the metadata log before it is opened, and leaves only intact metadata in them. A torn tail is left to recovery.
/// Other damage is mended, or removed with a record of how far the log reached, so that the quorum replaces it. A crash at any point
/// loses no intact record.
/// </summary>
internal sealed class MetadataInspection
{
    // A node without promises takes a hole of zeros for unwritten blocks only if the batches after it are as close in time as this.
    private const long UnflushedSpanMs = 5000;
    private const int SectorBytes = 512;

    private readonly IFileSystem files;
    private readonly RaftNodeOptions options;
    private readonly LogDirectory directory;
    private readonly bool wasClean;
    private readonly PromiseStore promises;
    private readonly SnapshotSurvey snapshots;
    private readonly EpochStart[]? epochs;
    private readonly LogSurvey log;
    private readonly List<LogPiece> chain;
    private readonly Salvage salvage;

    private MetadataInspection(IFileSystem files, RaftNodeOptions options, LogDirectory directory, PromiseStore promises)
    {
        (this.files, this.options, this.directory, this.promises, wasClean) = (
            files,
            options,
            directory,
            promises,
            directory.Findings.WasClean
        );
        OffsetAndEpoch[] ids = [.. SnapshotNames.In(files, Folder)];
        snapshots = new SnapshotSurvey(files, Folder, ids);
        epochs = LeaderEpochCheckpointFile.Read(files, Folder, out _);
        var witnesses = new EpochWitnesses(epochs ?? [], [.. ids, promises.Current.Acknowledged]);
        log = LogSurvey.OfSegments(files, Folder, witnesses, promises.IsComplete ? promises.Current.Acknowledged.Offset : null);
        // Nothing is mended in a torn tail: no record in it was acknowledged.
        long tornAt = log.Flaws.FirstOrDefault(flaw => promises.IsComplete && !IsProven(flaw))?.From ?? long.MaxValue;
        chain = LogPiece.Chain(snapshots.End, log.Pieces.Where(piece => piece.From < tornAt));
        salvage = new Salvage(files, Folder).Load();
    }

    private string Folder => options.Folder;

    private OffsetAndEpoch IntactEnd => EndOf(chain);

    private List<LogPiece> Restorable => LogPiece.Chain(snapshots.End, [.. log.Pieces, .. salvage.Pieces]);

    /// <summary>
    /// Returns the action for <see cref="LogStoreOptions.Inspect"/>. It throws <see cref="MetadataLogCorruptException"/> before it has
    /// removed anything if metadata is lost that no other voter can have, unless the operator has agreed to a
    /// <see cref="MetadataRecovery"/>.
    /// </summary>
    public static Action<LogDirectory> For(IFileSystem files, RaftNodeOptions options) => directory => Run(files, options, directory);

    private static void Run(IFileSystem files, RaftNodeOptions options, LogDirectory directory)
    {
        if (directory.Path != options.MetadataDirectory)
            return;
        if (!files.DirectoryExists(options.Folder))
        {
            if (!files.FileExists(Path.Join(directory.Path, PromiseFile.Name)) && !MarkerFile.Promised.Exists(files, directory.Path))
                return;
            files.CreateDirectory(options.Folder);
            files.FlushDirectory(directory.Path);
        }

        using var promises = new PromiseStore(files, options);
        var inspection = new MetadataInspection(files, options, directory, promises);
        if (options.Recovery is { } consent && inspection.PlanRecovery() is var recovery && recovery.IsAgreed(consent))
        {
            promises.GiveUp();
            recovery.Run();
            inspection = new MetadataInspection(files, options, directory, promises);
        }

        inspection.Run(new DamageLedger(files, directory));
    }

    private OffsetAndEpoch EndOf(List<LogPiece> pieces) => pieces is [.., var last] ? last.End : snapshots.End;

    // What is known of the end is stored, so that the next start has the same plan without the clean stop as its proof.
    private MetadataRecovery PlanRecovery()
    {
        OffsetAndEpoch reached = Reached([.. log.Flaws.Where(IsProven)]);
        if (IntactEnd.CompareTo(reached) < 0)
            promises.Save(reached, HasPeers());
        return new MetadataRecovery(files, options, directory, snapshots.Latest, Restorable, OffsetAndEpoch.Later(reached, IntactEnd));
    }

    private void Run(DamageLedger ledger)
    {
        List<Flaw> proven = [.. log.Flaws.Where(IsProven)];
        OffsetAndEpoch reached = Reached(proven);
        bool isLost = IntactEnd.CompareTo(reached) < 0;
        if (isLost && (log.StartOffset > snapshots.End.Offset ? MissingStart() : Shortfall(proven)) is { } missing)
            proven.Add(missing);
        List<Flaw> damagedFiles = [.. snapshots.Flaws, .. CheckLegacyBootstrap()];
        if (isLost)
            Remember(reached, [.. snapshots.Flaws.Where(flaw => flaw.To > snapshots.End.Offset), .. proven]);
        else
            RequireBootstrap(damagedFiles);
        ledger.Mended(
            [.. proven, .. damagedFiles],
            isLost ? "the damaged part is removed, and the quorum replaces it" : "other files of the metadata log had what was lost"
        );

        bool mustRewrite =
            proven.Count > 0
            || log.StartOffset > snapshots.End.Offset
            || log.Flaws.Any(static flaw => flaw.Kind is FlawKind.Header or FlawKind.Misplaced);
        if (isLost)
            salvage.Add(log.Pieces.Where(piece => piece.To > IntactEnd.Offset));
        if (mustRewrite)
            RewriteLog();
        else
            CheckEpochs(ledger);
        damagedFiles.ForEach(flaw => SnapshotSurvey.MendOrDelete(files, flaw));
    }

    // Returns whether the damaged bytes had been flushed, so that a power cut does not explain them.
    private bool IsProven(Flaw flaw)
    {
        // A snapshot may be durable before the log is.
        OffsetAndEpoch acknowledged = promises.Current.Acknowledged;
        if (wasClean || (flaw.From < acknowledged.Offset && acknowledged.CompareTo(snapshots.End) > 0))
            return true;
        LogPiece[] after = [.. log.Pieces.Where(piece => piece.To > flaw.From)];
        if (promises.IsComplete || after.Length == 0)
            return false;
        return after[^1].LastTimestampMs - after[0].FirstTimestampMs > UnflushedSpanMs || !MayBeUnwritten(flaw);
    }

    private bool MayBeUnwritten(Flaw flaw)
    {
        using IFile file = files.Open(flaw.Path, FileOpen.Read);
        // The unwritten rest of a sector is zeros.
        byte[] bytes = new byte[Math.Min(flaw.EndPosition - flaw.Position, LogPiece.BytesMax)];
        file.Read(flaw.Position, bytes);
        return flaw.Kind == FlawKind.Missing || bytes.AsSpan().IndexOf(new byte[SectorBytes]) >= 0;
    }

    // Returns how far the records reach that this replica may have acknowledged.
    private OffsetAndEpoch Reached(List<Flaw> proven)
    {
        // If the whole directory is an older copy, the others know a later registration. The only voter had it before it was answered.
        OffsetAndEpoch own = ReachedByOwnFiles(proven);
        long registration = directory.OfSameNode.Max(static each => each.RecordedBrokerEpoch);
        return registration >= Math.Max(own.Offset, IntactEnd.Offset) && !HasPeers()
            ? new OffsetAndEpoch(registration + 1, Math.Max(own.Epoch, IntactEnd.Epoch))
            : own;
    }

    private OffsetAndEpoch ReachedByOwnFiles(List<Flaw> proven)
    {
        OffsetAndEpoch reached = promises.Current.Acknowledged;
        if (promises.IsComplete && (!wasClean || log.EndOffset <= reached.Offset))
            return reached;
        reached = SnapshotNames.In(files, Folder).Aggregate(reached, OffsetAndEpoch.Later);
        if (proven.Count > 0 || log.StartOffset > snapshots.End.Offset)
            reached = log.Pieces.Select(static piece => piece.End).Aggregate(reached, OffsetAndEpoch.Later);
        long known = Math.Max(reached.Offset, IntactEnd.Offset);
        bool isEndUnknown =
            proven.Exists(flaw => flaw.To is null && flaw.From >= known)
            || log.StartOffset > known
            || (wasClean && LastProducerSnapshot() > known);
        int epoch = Math.Max(promises.Current.Election.Epoch, Math.Max(reached.Epoch, epochs is [.., var last] ? last.Epoch.Value : 0));
        return isEndUnknown ? new OffsetAndEpoch(ReplicaLoss.UnknownOffset, Math.Max(epoch, IntactEnd.Epoch)) : reached;
    }

    // A clean stop leaves one at the end of the log.
    private long? LastProducerSnapshot() =>
        DataFileNames.OfKind(files.ListFiles(Folder), DataFileKind.ProducerSnapshot).Max(DataFileNames.BaseOffset);

    private Flaw? MissingStart() =>
        snapshots.Flaws.Any(flaw => flaw.To >= log.StartOffset)
            ? null
            : new Flaw(Folder, FlawKind.Missing, 0, 0) { From = snapshots.End.Offset, To = log.StartOffset };

    // Returns the flaw of a log that is too short although no damaged bytes explain it.
    private Flaw? Shortfall(List<Flaw> proven) =>
        proven.Exists(flaw => flaw.Kind != FlawKind.Header && !(flaw.To <= IntactEnd.Offset)) ? null : log.Shortfall(Folder);

    // Stored before a refusal too: the next start has no clean stop as its proof.
    private void Remember(OffsetAndEpoch reached, List<Flaw> causes)
    {
        bool hasPeers = HasPeers();
        promises.Save(reached, hasPeers);
        OffsetAndEpoch restorable = EndOf(Restorable);
        if (!hasPeers && restorable.CompareTo(reached) < 0)
            throw DamageLedger.Beyond(causes, restorable.Offset, log.Shortfall(Folder), PlanRecovery().Describe());
    }

    private bool HasPeers()
    {
        VoterSet? voters = null;
        bool isFormattedToJoin = false;
        if (snapshots is { Latest: { } id } && snapshots.Flaws.All(flaw => flaw.To != id.Offset))
        {
            using SnapshotReader snapshot = SnapshotReader.Open(files, Folder, id);
            voters = snapshot.Voters;
            isFormattedToJoin =
                id == OffsetAndEpoch.Bootstrap && voters is null && log.Pieces.Count == 0 && options.BootstrapServers.Count > 0;
        }

        foreach (LogPiece piece in log.Pieces.Where(piece => piece.To > snapshots.End.Offset))
            voters = ControlRecordCodec
                .OutlineAll(piece.Read(files, piece.From))
                .Batches.Select(static batch => batch.Voters)
                .LastOrDefault(static set => set is not null)
                ?? voters;
        if (voters is null && options.ConfiguredVoters.Count > 0)
            return !options.ConfiguredVoters.IsOnly(options.Core.Local);
        if (voters is not null && !voters.IsOnly(options.Core.Local))
            return true;
        // The lost records may have added voters.
        return promises.Current.HasPeers
            || (!promises.IsComplete && (options.Endpoints.Count == 0 || options.BootstrapServers.Count > 1 || isFormattedToJoin));
    }

    private List<Flaw> CheckLegacyBootstrap()
    {
        string path = Path.Join(options.MetadataDirectory, BootstrapRecords.LegacyFile);
        return files.FileExists(path) && SnapshotCheck.Run(files, path, endOffset: 0) is { } flaw ? [flaw] : [];
    }

    // The first leader copies the records of formatting into the log.
    private void RequireBootstrap(List<Flaw> damagedFiles)
    {
        bool hasMetadata = snapshots.End.Offset > 0 || chain.Exists(static piece => piece.HasMetadata);
        if (!hasMetadata && damagedFiles.Find(static flaw => flaw.Kind != FlawKind.Header) is { } flaw)
            throw new MetadataLogCorruptException(
                flaw.Path,
                $"{flaw.Description}, and the node has no other metadata yet. Empty its log directories and format them again"
            );
    }

    // The new segment has everything from the latest snapshot on, and is durable before the old ones go. Opening rebuilds the rest.
    private void RewriteLog()
    {
        long start = snapshots.End.Offset;
        string segment = FormattableString.Invariant($"{start:D20}.log");
        foreach (string name in files.ListFiles(Folder).Where(IsDerivedFromLog))
            files.DeleteFile(Path.Join(Folder, name));
        LogPiece.Copy(files, chain, start, Path.Join(Folder, segment));
        foreach (string name in LogSurvey.SegmentsIn(files, Folder).Where(name => name != segment))
            files.DeleteFile(Path.Join(Folder, name));
        files.FlushDirectory(Folder);
    }

    private static bool IsDerivedFromLog(string name) =>
        name.StartsWith(OwnLogFiles.Damage, StringComparison.Ordinal)
        || DataFileNames.KindOf(name)
            is DataFileKind.OffsetIndex
                or DataFileKind.TimeIndex
                or DataFileKind.TransactionIndex
                or DataFileKind.ProducerSnapshot
                or DataFileKind.LeaderEpochs;

    // Recovery corrects the file after a crash, but not for the segments that it trusts after a clean stop.
    private void CheckEpochs(DamageLedger ledger)
    {
        EpochStart[] actual =
        [
            .. log
                .Pieces.DistinctBy(static piece => piece.Epoch)
                .Select(static piece => new EpochStart((Protocol.LeaderEpoch)piece.Epoch, piece.From)),
        ];
        if (actual.Length == 0 || (epochs is not null && Agrees(epochs, actual)))
            return;
        string path = Path.Join(Folder, LeaderEpochCheckpointFile.Name);
        if (wasClean || epochs is null)
            ledger.Mended([Flaw.OfFile(files, path)], "it is rebuilt from the log");
        files.DeleteFile(path);
    }

    // The file starts with the log, which retention may have moved to a snapshot.
    private bool Agrees(EpochStart[] stored, EpochStart[] actual)
    {
        long start = stored is [var first, ..] ? first.StartOffset : -1;
        if (start != actual[0].StartOffset && !SnapshotNames.In(files, Folder).Any(id => id.Offset == start))
            return false;
        EpochStart[] expected =
        [
            .. actual.Where(entry => entry.StartOffset <= start).TakeLast(1).Select(entry => entry with { StartOffset = start }),
            .. actual.Where(entry => entry.StartOffset > start),
        ];
        return stored.SequenceEqual(expected);
    }
}

using Microsoft.Extensions.Logging;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Network;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>Executes the effects of the raft core, in order. Owned by the raft loop.</summary>
internal sealed class RaftEffectExecutor(
    RaftCore core,
    RaftLog log,
    PromiseStore promises,
    BatchAccumulator accumulator,
    SnapshotStore snapshots,
    SnapshotTransfer transfer,
    RaftMessenger messenger,
    MetadataDisk disk,
    DamageSuspicions suspicions,
    QuorumClock clock,
    ILogger logger
)
{
    private readonly List<LeaderTransition> transitions = [];
    private long highWatermark = -1;

    /// <summary>Executes the effects that the core has produced since the last call.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task RunAsync()
    {
        while (true)
        {
            // Before an effect acknowledges records or truncates them.
            if (!promises.Covers(core))
                await disk.RunAsync(() => promises.Save(core));
            if (core.TakeEffects() is not { Count: > 0 } effects)
                return;
            var followUp = new FollowUp();
            foreach (RaftEffect effect in effects)
                await PerformAsync(effect, followUp);

            if (followUp.PersistedMs is { } tookMs)
                core.ElectionPersisted(tookMs);
            if (followUp.Snapshot is { } snapshot)
                await InstallAsync(snapshot);
            if (followUp.Lacking is { } lacking)
                Drop(lacking);
        }
    }

    /// <summary>Returns the leader changes since the last call, in order.</summary>
    public IReadOnlyList<LeaderTransition> TakeTransitions()
    {
        if (transitions.Count == 0)
            return [];
        LeaderTransition[] taken = [.. transitions];
        transitions.Clear();
        return taken;
    }

    /// <summary>Reads intact batches for another replica. Returns none if that is impossible now.</summary>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    public ReadOnlyMemory<byte> ReadLog(long from, int maxBytes)
    {
        try
        {
            return log.ReadBlock(from, maxBytes);
        }
        catch (IOException failure) when (failure is MetadataReadPostponedException or MetadataLogCorruptException)
        {
            if (failure is MetadataLogCorruptException)
                suspicions.Raise(from);
            return default;
        }
    }

    /// <summary>Returns the checksum of the batch before an offset; null if it cannot be read.</summary>
    public uint? ChecksumBefore(long offset) =>
        BatchAt(offset - 1) is { IsEmpty: false } batch ? new RecordBatchHeader(batch.Span).Crc : null;

    private ReadOnlyMemory<byte> BatchAt(long offset) => offset >= log.StartOffset && offset < log.EndOffset ? ReadLog(offset, 1) : default;

    private Task PerformAsync(RaftEffect effect, FollowUp followUp) =>
        effect switch
        {
            PersistElection persist => PersistAsync(persist, followUp),
            InstallSnapshot install => AtOnce(() => followUp.Snapshot = install.Id),
            RefuseLeader refused => RefuseAsync(refused, followUp),
            RefuseSecondQuorum second => throw Refusal(second),
            DeleteSnapshotsAfter later => disk.RunAsync(() => snapshots.DeleteDurablyAfter(later.Offset)),
            BeginSnapshotFetch begin => disk.RunAsync(() => transfer.Begin(begin.Id)),
            AppendSnapshotPiece piece => disk.RunAsync(() => transfer.Append(piece)),
            AnswerFetchSnapshot answer => AnswerAsync(answer),
            AppendControlBatch batch => AtOnce(() => Append(batch)),
            ProposeControlBatch proposed => AtOnce(() => accumulator.AppendControl(proposed.Epoch, proposed.Records)),
            AppendFetched fetched => AtOnce(() => log.Append(fetched.Records.Bytes)),
            FlushLog => AtOnce(log.RequestFlush),
            TruncateLog truncate => AtOnce(() => Truncate(truncate.EndOffset)),
            HighWatermarkMoved moved => AtOnce(() => SetHighWatermark(moved.HighWatermark)),
            LeaderChanged change => AtOnce(() => AddTransition(change)),
            // The accumulator opens with the first batch of the epoch.
            RoleChanged { Role: RaftRole.Leader } => Task.CompletedTask,
            RoleChanged other => AtOnce(() => accumulator.Close(other.Epoch)),
            SendRequest sent => AtOnce(() => messenger.Send(sent with { Request = messenger.History.Outgoing(sent.Request) })),
            SendResponse sent => AtOnce(() => messenger.Respond(sent.Token, sent.Response)),
            AnswerFetch answer => AtOnce(() => messenger.Respond(answer.Token, Read(answer))),
        };

    private static Task AtOnce(Action perform)
    {
        perform();
        return Task.CompletedTask;
    }

    private async Task PersistAsync(PersistElection persist, FollowUp followUp)
    {
        long beganMs = clock.NowMs;
        await disk.RunAsync(() => promises.Save(persist));
        followUp.PersistedMs = (followUp.PersistedMs ?? 0) + clock.NowMs - beganMs;
    }

    private async Task RefuseAsync(RefuseLeader refused, FollowUp followUp) => followUp.Lacking = await ReadHarmlessTailAsync(refused);

    private async Task AnswerAsync(AnswerFetchSnapshot answer) =>
        messenger.Respond(answer.Token, await disk.ComputeAsync(() => transfer.Read(answer.Response, answer.MaxBytes)));

    private void Truncate(long end)
    {
        // Only the log of another history ends within a batch.
        if (BatchAt(end) is { IsEmpty: false } batch && new RecordBatchHeader(batch.Span).BaseOffset < end)
            throw Refusal(new MetadataTail(log, new RefuseLeader(core.LeaderId, end) { MayLackMore = true }));
        log.TruncateTo(end);
    }

    private void SetHighWatermark(long offset)
    {
        highWatermark = offset;
        log.SetHighWatermark(offset);
    }

    private void AddTransition(LeaderChanged change)
    {
        bool isGained = change.EpochStartOffset >= 0;
        transitions.Add(
            new LeaderTransition(change.LeaderId, change.Epoch, isGained ? change.EpochStartOffset + 1 : highWatermark, isGained)
        );
    }

    private MetadataLogCorruptException Refusal(RefuseSecondQuorum second) =>
        new(
            snapshots.Folder,
            $"two quorums have this cluster id: this node is the only voter of one, and {second.Evidence}. "
                + "--standalone is for the first start of a cluster only, and so is "
                + "--initial-controllers. Find out which side has the data, and empty only the other. Format its nodes with "
                + "--no-initial-controllers, start them, and replace their voters with 'moldau cluster voters remove' and 'add'"
        );

    private async Task<MetadataTail> ReadHarmlessTailAsync(RefuseLeader refused)
    {
        MetadataTail tail = await disk.ComputeAsync(() => new MetadataTail(log, refused));
        return tail.ChangesNothing ? tail : throw Refusal(tail);
    }

    private void Drop(MetadataTail tail)
    {
        if (!core.TryDropTail(clock.NowMs, tail.From))
            throw Refusal(tail);
        logger.MetadataTailDropped(tail.From, log.EndOffset - 1);
    }

    private MetadataLogCorruptException Refusal(MetadataTail tail) => new(snapshots.Folder, tail.Refusal);

    private RaftFetchResponse Read(AnswerFetch answer) =>
        ReadLog(answer.FromOffset, answer.MaxBytes) is { IsEmpty: false } batches
            ? answer.Response with
            {
                Records = new FetchedRecords(batches, []),
            }
            : answer.Response with
            {
                Error = ErrorCode.KafkaStorageError,
            };

    // A crash after the snapshot is durable leaves the old log, which RaftRecovery then removes.
    private async Task InstallAsync(OffsetAndEpoch id)
    {
        (VoterSet? voters, short kraftVersion) = (null, 0);
        if (await disk.ComputeAsync(transfer.Verify) is { } flaw)
        {
            logger.FetchedSnapshotDamaged(id.Offset, core.LeaderId, flaw.Description);
            core.SnapshotRefused(clock.NowMs);
            return;
        }

        await disk.RunAsync(() =>
        {
            // The log may end with records of a later epoch that were never committed.
            if (core.Loss.LogEnd is null && core.Acknowledged.CompareTo(id) > 0)
                promises.Save(default, promises.Current.HasPeers);
            (voters, kraftVersion) = transfer.Complete(id);
            log.StartAt(id.Offset);
            snapshots.DeleteBefore(id.Offset);
        });
        core.SnapshotInstalled(clock.NowMs, id, voters, kraftVersion);
    }

    private void Append(AppendControlBatch batch)
    {
        long baseOffset = accumulator.Open(batch.Epoch, log.EndOffset, batch.Records.Length);
        Invariant.That(baseOffset == batch.BaseOffset);
        log.Append(ControlRecordCodec.Encode(baseOffset, batch.Epoch, clock.UtcMs, batch.Records));
    }

    /// <summary>Represents what the core is told after a list of effects. It must not be called before all of them are performed.</summary>
    private sealed class FollowUp
    {
        /// <summary>Gets or sets how long the writes of the election state took.</summary>
        public long? PersistedMs { get; set; }

        public OffsetAndEpoch? Snapshot { get; set; }

        public MetadataTail? Lacking { get; set; }
    }
}

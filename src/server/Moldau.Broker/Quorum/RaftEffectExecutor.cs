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
            InstallSnapshot? installed = null;
            MetadataTail? lacking = null;
            long? persistedMs = null;
            foreach (RaftEffect effect in effects)
            {
                if (effect is PersistElection persist)
                    persistedMs = (persistedMs ?? 0) + await PersistAsync(persist);
                else if (effect is InstallSnapshot install)
                    installed = install;
                else if (effect is RefuseLeader refused)
                    lacking = await ReadHarmlessTailAsync(refused);
                else if (!await RunBlockingAsync(effect))
                    Run(effect);
            }

            // The core must not be called before all of its effects are performed.
            if (persistedMs is { } tookMs)
                core.ElectionPersisted(tookMs);
            if (installed is not null)
                await InstallAsync(installed.Id);
            if (lacking is not null)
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

    // Returns the duration of the write in milliseconds.
    private async Task<long> PersistAsync(PersistElection persist)
    {
        long beganMs = clock.NowMs;
        await disk.RunAsync(() => promises.Save(persist));
        return clock.NowMs - beganMs;
    }

    private async ValueTask<bool> RunBlockingAsync(RaftEffect effect)
    {
        switch (effect)
        {
            case DeleteSnapshotsAfter(var offset):
                await disk.RunAsync(() => snapshots.DeleteDurablyAfter(offset));
                return true;
            case BeginSnapshotFetch begin:
                await disk.RunAsync(() => transfer.Begin(begin.Id));
                return true;
            case AppendSnapshotPiece piece:
                await disk.RunAsync(() => transfer.Append(piece));
                return true;
            case AnswerFetchSnapshot answer:
                messenger.Respond(answer.Token, await disk.ComputeAsync(() => transfer.Read(answer.Response, answer.MaxBytes)));
                return true;
            default:
                return false;
        }
    }

    private void Run(RaftEffect effect)
    {
        switch (effect)
        {
            case AppendControlBatch batch:
                Append(batch);
                break;
            case ProposeControlBatch proposed:
                accumulator.AppendControl(proposed.Epoch, proposed.Records);
                break;
            case FlushLog:
                log.RequestFlush();
                break;
            case HighWatermarkMoved moved:
                highWatermark = moved.HighWatermark;
                log.SetHighWatermark(highWatermark);
                break;
            case LeaderChanged change:
                bool isGained = change.EpochStartOffset >= 0;
                transitions.Add(
                    new LeaderTransition(change.LeaderId, change.Epoch, isGained ? change.EpochStartOffset + 1 : highWatermark, isGained)
                );
                break;
            // The accumulator opens with the first batch of the epoch.
            case RoleChanged { Role: RaftRole.Leader }:
                break;
            case RoleChanged other:
                accumulator.Close(other.Epoch);
                break;
            case AppendFetched fetched:
                log.Append(fetched.Records.Bytes);
                break;
            // Only the log of another history ends within a batch.
            case TruncateLog(var end) when BatchAt(end) is { IsEmpty: false } batch && new RecordBatchHeader(batch.Span).BaseOffset < end:
                throw Refusal(new MetadataTail(log, new RefuseLeader(core.LeaderId, end) { MayLackMore = true }));
            case TruncateLog truncate:
                log.TruncateTo(truncate.EndOffset);
                break;
            case RefuseSecondQuorum second:
                throw new MetadataLogCorruptException(
                    snapshots.Folder,
                    $"two quorums have this cluster id: this node is the only voter of one, and {second.Evidence}. "
                        + "--standalone is for the first start of a cluster only, and so is "
                        + "--initial-controllers. Find out which side has the data, and empty only the other. Format its nodes with "
                        + "--no-initial-controllers, start them, and replace their voters with 'moldau cluster voters remove' and 'add'"
                );
            case SendRequest sent:
                messenger.Send(sent with { Request = messenger.History.Outgoing(sent.Request) });
                break;
            case SendResponse sent:
                messenger.Respond(sent.Token, sent.Response);
                break;
            case AnswerFetch answer:
                messenger.Respond(answer.Token, Read(answer));
                break;
            default:
                throw new InvariantViolationException($"unknown effect {effect.GetType().Name}");
        }
    }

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
}

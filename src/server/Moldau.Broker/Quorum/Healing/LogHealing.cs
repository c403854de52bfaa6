using Microsoft.Extensions.Logging;
using Moldau.Broker.Quorum.Network;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using static Moldau.Replication.FetchedBatches;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Continues the log of a replica that lacks records while no leader sends them: from its own <see cref="Salvage"/>, and from the other
/// voters, which answer a Fetch with the replica id of a debugging consumer in any role. So voters that are damaged in different places
/// heal each other before any of them can be elected. Owned by the raft loop.
/// </summary>
internal sealed class LogHealing(
    RaftCore core,
    RaftNodeOptions options,
    ReplicaFiles replica,
    RaftMessenger messenger,
    MetadataDisk disk,
    QuorumClock clock,
    ILogger logger
)
{
    private const int AskPauseMs = 100;
    private const int WarningPeriodMs = 60_000;

    private long nextAskMs;
    private long nextWarningMs;
    private int asked;
    private bool isAsking;
    private ReplicaLoss announced;

    /// <summary>Gets when <see cref="StepAsync"/> has work, unless something else happens before.</summary>
    public long NextDeadlineMs => IsDue && !isAsking ? nextAskMs : long.MaxValue;

    // Records are added one block at a time, like those of a leader.
    private bool IsDue => core.NeedsHealing && core.Log.FlushedOffset == core.Log.EndOffset;

    /// <summary>Appends salvaged records or asks another voter, if that is due. The core may have effects afterwards.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task StepAsync()
    {
        Announce();
        if (core.Loss.HasAllRecords && replica.Salvage.Pieces.Count > 0)
            await disk.RunAsync(replica.Salvage.Clear);
        if (!IsDue)
            return;
        OffsetAndEpoch end = core.Log.End;
        if (replica.Salvage.Read(end) is { IsEmpty: false } own && core.Heal(clock.NowMs, end, ControlRecordCodec.OutlineAll(own)))
            return;
        if (!isAsking && clock.NowMs >= nextAskMs)
            Ask(end);
    }

    /// <summary>Answers another replica with records that continue its log, or else with how far the records of this one have reached.</summary>
    /// <param name="request">The request.</param>
    /// <param name="readLog">Reads the log from an offset.</param>
    public RaftFetchResponse Serve(RaftFetchRequest request, Func<long, ReadOnlyMemory<byte>> readLog)
    {
        var end = new OffsetAndEpoch(request.FetchOffset, request.LastFetchedEpoch);
        bool isInLog = end.Offset >= core.Log.StartOffset && end.Offset < core.Log.EndOffset && core.Log.Check(request).IsValid;
        ReadOnlyMemory<byte> batches =
            messenger.History.Incoming(request).IsOtherHistory ? default
            : isInLog ? readLog(end.Offset)
            : replica.Salvage.Read(end);
        OffsetAndEpoch own = replica
            .Salvage.Pieces.Select(static piece => piece.End)
            .Append(core.Acknowledged)
            .Aggregate(core.Log.End, OffsetAndEpoch.Later);
        // No leader's answer has both an error and a diverging epoch.
        return new RaftFetchResponse(
            batches.IsEmpty ? ErrorCode.NotLeaderOrFollower : ErrorCode.None,
            core.LeaderId,
            core.Epoch,
            -1,
            core.Log.StartOffset,
            new FetchCheck(batches.IsEmpty ? own : null, null),
            new FetchedRecords(batches, [])
        );
    }

    private void Ask(OffsetAndEpoch end)
    {
        nextAskMs = clock.NowMs + AskPauseMs;
        // A broker's log is of no use before there is a leader.
        VoterNode[] others = [.. core.Voters.Current.Nodes.Where(voter => voter.Id != options.NodeId), .. options.Core.BootstrapNodes];
        if (others.Length == 0 || options.Endpoints.Count == 0)
            return;
        isAsking = true;
        var request = new RaftFetchRequest(
            new ReplicaKey(SpecialReplicaId.Debugging, Uuid.Zero),
            core.Epoch,
            end.Offset,
            end.Epoch,
            0,
            long.MaxValue
        )
        {
            MaxBytes = options.FetchMaxBytes,
        };
        VoterNode other = others[asked % others.Length];
        messenger.Ask(other, messenger.History.Outgoing(request), response =>
        {
            isAsking = false;
            if (response is RaftFetchResponse { Error: ErrorCode.NotLeaderOrFollower, Check.Diverging: { } told })
                core.Told(clock.NowMs, other.Id, told);
            if (
                response is RaftFetchResponse { Error: ErrorCode.None, Check.IsValid: true, Records: { } records }
                && core.Heal(clock.NowMs, end, UpToSalvage(records, end))
            )
                nextAskMs = clock.NowMs;
            else
                asked = (asked + 1) % others.Length;
        });
    }

    // Stops where the salvage begins. The other voter may go on with records of an earlier leader, which the salvage would not continue.
    private FetchedRecords UpToSalvage(FetchedRecords records, OffsetAndEpoch end) =>
        replica.Salvage.Pieces.Where(piece => piece.From > end.Offset).Min(static piece => (long?)piece.From) is { } own
            ? ControlRecordCodec.OutlineAll(Through(records.Bytes, own - 1))
            : records;

    private void Announce()
    {
        ReplicaLoss loss = core.Loss;
        if (loss == announced && (loss == default || clock.NowMs < nextWarningMs))
            return;
        if (loss.LogEnd is { } reached)
            logger.MetadataRecordsLost(
                core.Log.EndOffset,
                reached.Offset == ReplicaLoss.UnknownOffset ? "an unknown offset" : $"offset {reached.Offset}",
                reached.Epoch
            );
        else if (loss.MayBeShort)
            logger.PromisesLost(core.Log.EndOffset);
        else if (loss.Votes)
            logger.VotesLost();
        else
            logger.ReplicaWholeAgain(core.Log.EndOffset, core.Epoch);
        (announced, nextWarningMs) = (loss, clock.NowMs + WarningPeriodMs);
    }
}

using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Sharing;

/// <summary>Runs a shard of the share coordinator with a manual clock and a log in memory. All records are encoded and decoded.</summary>
internal sealed class StateDriver : IShardContext, IShardServices
{
    private static readonly CoordinatorRecordCodec Codec = new(CoordinatorKind.Share);

    private readonly TimerQueue timers = new();
    private object? answer;

    public StateDriver(ShareStateConfig? config = null, IReadOnlyList<(byte[] Key, byte[]? Value)>? log = null, long start = 0)
    {
        Config = config ?? new ShareStateConfig();
        Shard = new ShareStateShard(Config, this);
        LogStart = start;
        for (int i = (int)start; i < (log?.Count ?? 0); i++)
            Replay(i, log![i]);
        Log.AddRange(log ?? []);
        CarryOut(Shard.OnLoaded(NowMs));
    }

    public ShareStateConfig Config { get; }

    public ShareStateShard Shard { get; }

    public List<(byte[] Key, byte[]? Value)> Log { get; } = [];

    /// <summary>Gets the offset below which records have been deleted.</summary>
    public long LogStart { get; private set; }

    public long NowMs { get; private set; } = 1_000_000;

    public ErrorCode NextAppend { get; set; }

    public TestCluster Topics { get; } = new();

    int IShardContext.Partition => 0;

    int IShardContext.LeaderEpoch => 1;

    IClusterView IShardContext.Cluster => Topics.Cluster;

    public ShareStateAnswer Ask(ShareStateRequest request) => Assert.Single(Ask([request]));

    public List<ShareStateAnswer> Ask(IReadOnlyList<ShareStateRequest> requests)
    {
        answer = null;
        CarryOut(Shard.Handle(NowMs, requests, new ReplyToken(1)));
        return Assert.IsType<List<ShareStateAnswer>>(answer);
    }

    /// <summary>Returns a driver whose shard has loaded what is left of the log.</summary>
    public StateDriver Reload() => new(Config, Log, LogStart);

    public void Advance(long ms)
    {
        long until = NowMs + ms;
        while (timers.NextDeadlineMs is { } deadline && deadline <= until)
        {
            NowMs = deadline;
            while (timers.TryTakeDue(NowMs, out TimerKey? key))
                CarryOut(Shard.OnTimer(NowMs, key));
        }

        NowMs = until;
    }

    public void DeleteTopic(Uuid topic) => CarryOut(Shard.OnClusterChanged(NowMs, Topics.DeleteTopic("t", topic))!);

    void IShardServices.Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then)
    {
        LogStart = Assert.IsType<PruneStateLog>(question).BeforeOffset;
        CarryOut(then(NowMs, new Outcome<TAnswer>(ErrorCode.None, default)));
    }

    void IShardServices.Compute<T>(Func<T> work, Func<long, Outcome<T>, CoordinatorResult> then) => Assert.Fail("nothing is computed");

    private void CarryOut(CoordinatorResult result)
    {
        ErrorCode error = result.HasWrites ? NextAppend : ErrorCode.None;
        Shard.Undo.Begin();
        foreach (CoordinatorRecord record in result.Records)
        {
            Log.Add((CoordinatorRecordCodec.EncodeKey(record.Key), CoordinatorRecordCodec.EncodeValue(record)));
            Replay(Log.Count - 1, Log[^1]);
        }

        if (error == ErrorCode.None)
            Shard.Undo.Commit();
        else
        {
            Shard.Undo.Revert();
            Log.RemoveRange(Log.Count - result.Records.Count, result.Records.Count);
        }

        foreach (TimerCommand command in result.Timers)
            timers.Apply(command);
        foreach (Reply reply in result.Replies)
            answer = reply.Response;
        if (error == ErrorCode.None)
            result.StartWork(this);
        if (result.AwaitsCommit)
            CarryOut(result.Complete(NowMs, error));
    }

    private void Replay(long offset, (byte[] Key, byte[]? Value) record) =>
        Shard.Replay(offset, ProducerId.None, Codec.Decode(record.Key, record.Value)!.Value);
}

using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>
/// Runs one shard with a manual clock and a log in memory. Carries out results as documented at <see cref="CoordinatorResult"/>, encodes
/// and decodes all records, and checks that each request is answered once.
/// </summary>
internal sealed class ShardDriver : IShardServices
{
    public static readonly CoordinatorRecordCodec Codec = new(CoordinatorKind.Group);

    private readonly Queue<CoordinatorResult> awaitingCommit = new();
    private readonly Dictionary<ReplyToken, object> answers = [];
    private readonly HashSet<ReplyToken> outstanding = [];
    private readonly TimerQueue timers = new();
    private readonly Queue<Func<CoordinatorResult>> computations = new();
    private long lastToken;
    private int committed;

    public ShardDriver(GroupConfig? config = null, long nowMs = 1_000_000, TestCluster? cluster = null)
    {
        Cluster = cluster ?? new TestCluster();
        Config = config ?? new GroupConfig();
        NowMs = nowMs;
        Shard = new GroupShard(Config, Cluster);
        CarryOut(Shard.OnLoaded(NowMs));
    }

    private ShardDriver(ShardDriver former, IReadOnlyCollection<LogRecord> log, int committed)
    {
        Cluster = former.Cluster;
        Config = former.Config;
        NowMs = former.NowMs;
        Shard = new GroupShard(Config, Cluster);
        OtherNodes = former.OtherNodes;
        CommitsAtOnce = committed == log.Count;
        this.committed = committed;
        lastToken = former.lastToken;
        Shard.OnCommitted(NowMs, committed);
        foreach (LogRecord record in log)
            ReplayLogged(record);
        Log.AddRange(log);
        CarryOut(Shard.OnLoaded(NowMs));
    }

    public GroupConfig Config { get; }

    public TestCluster Cluster { get; }

    public GroupShard Shard { get; private set; }

    public long NowMs { get; private set; }

    public List<LogRecord> Log { get; } = [];

    public List<Occurrence> Events { get; } = [];

    /// <summary>Gets or sets whether records are committed when they are appended, or by <see cref="Commit"/>.</summary>
    public bool CommitsAtOnce { get; set; } = true;

    /// <summary>Gets or sets whether long computations end at once, or by <see cref="Compute"/>.</summary>
    public bool ComputesAtOnce { get; set; } = true;

    /// <summary>Gets or sets what answers the questions of the shard to other nodes.</summary>
    public Func<object, object>? OtherNodes { get; set; }

    /// <summary>Gets or sets the error of the next append.</summary>
    public ErrorCode NextAppend { get; set; }

    /// <summary>Called when a request is answered.</summary>
    public Action<ReplyToken>? Answered { get; set; }

    public IReadOnlyCollection<ReplyToken> Outstanding => outstanding;

    /// <summary>Gets or sets the suffix of the next member id. If it is null, a counter is used.</summary>
    public string? NextSuffix { get; set; }

    public ReplyToken Ask(Func<GroupShard, long, ReplyToken, CoordinatorResult> operation)
    {
        var token = new ReplyToken(++lastToken);
        outstanding.Add(token);
        if (CommitsAtOnce)
            Shard.OnCommitted(NowMs, Log.Count);
        CarryOut(operation(Shard, NowMs, token));
        return token;
    }

    public string TakeSuffix()
    {
        string suffix = NextSuffix ?? $"{lastToken + 1}";
        NextSuffix = null;
        return suffix;
    }

    public bool IsAnswered(ReplyToken token) => answers.ContainsKey(token);

    public ReplyToken LastToken => new(lastToken);

    public T Answer<T>(ReplyToken token, bool exact = true)
    {
        Assert.True(answers.TryGetValue(token, out object? answer), "the request is still parked");
        return Assert.IsType<T>(answer, exact);
    }

    public void Run(Func<GroupShard, long, CoordinatorResult> step) => CarryOut(step(Shard, NowMs));

    public void Advance(long ms) => AdvanceTo(NowMs + ms);

    public void AdvanceTo(long timeMs)
    {
        while (timers.NextDeadlineMs is { } deadlineMs && deadlineMs <= timeMs)
        {
            NowMs = Math.Max(NowMs, deadlineMs);
            while (timers.TryTakeDue(NowMs, out TimerKey? key))
                CarryOut(Shard.OnTimer(NowMs, key));
        }

        NowMs = timeMs;
    }

    public bool Ticks(TimerKey key)
    {
        TimerCommand[] set = [.. timerLog.Where(command => command.Key == key)];
        return set.Length > 0 && set[^1].DeadlineMs is not null;
    }

    public long? DeadlineOf(TimerKey key) => timerLog.LastOrDefault(command => command.Key == key).DeadlineMs;

    public void Commit()
    {
        committed = Log.Count;
        Shard.OnCommitted(NowMs, Log.Count);
        while (awaitingCommit.TryDequeue(out CoordinatorResult? written))
            CarryOut(written.Complete(NowMs, ErrorCode.None));
    }

    /// <summary>Ends the computations that have begun, the first one first.</summary>
    public void Compute()
    {
        while (computations.TryDequeue(out Func<CoordinatorResult>? computation))
            CarryOut(computation());
    }

    /// <summary>Shows the shard a change of the cluster.</summary>
    public void Change(ClusterChange change)
    {
        if (Shard.OnClusterChanged(NowMs, change) is { } result)
            CarryOut(result);
    }

    void IShardServices.Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then)
    {
        object answer = OtherNodes?.Invoke(question) ?? throw new InvalidOperationException($"no other node answers {question}");
        computations.Enqueue(() => then(NowMs, new Outcome<TAnswer>(ErrorCode.None, (TAnswer)answer)));
    }

    void IShardServices.Compute<T>(Func<T> work, Func<long, Outcome<T>, CoordinatorResult> then)
    {
        // What the shard has passed must not depend on what it does meanwhile.
        T result = work();
        computations.Enqueue(() => then(NowMs, new Outcome<T>(ErrorCode.None, result)));
    }

    public void FailCommits(ErrorCode error)
    {
        while (awaitingCommit.Count > 0)
            FailCommit(error);
    }

    /// <summary>Fails the commit of the first write that waits for it.</summary>
    public void FailCommit(ErrorCode error) => CarryOut(awaitingCommit.Dequeue().Complete(NowMs, error));

    /// <summary>Returns a driver whose shard has loaded the log of this one.</summary>
    /// <param name="committed">The number of records below the high watermark; null for all. If there are others, <see cref="Commit"/>
    /// commits them.</param>
    public ShardDriver Reload(int? committed = null)
    {
        var loaded = new ShardDriver(this, Log, committed ?? Log.Count);
        // An estimate that drifts with drafts and failed writes would refuse groups in the end. A load may write records of its own.
        if (loaded.Log.Count == Log.Count)
            Assert.Equal(Shard.StateBytes, loaded.Shard.StateBytes);
        return loaded;
    }

    /// <summary>Returns a driver whose shard has loaded only the committed records, as after a crash.</summary>
    public ShardDriver Crash() => new(this, [.. Log.Take(committed)], committed);

    /// <summary>Returns a driver whose shard has loaded other records than those of this one.</summary>
    public ShardDriver Load(IReadOnlyCollection<LogRecord> log) => new(this, log, log.Count);

    public string Durable() => DurableText.Of(Shard);

    public ClassicGroup Group(string groupId) =>
        Shard.Classic.Groups.Find(groupId) ?? throw new InvalidOperationException($"no group {groupId}");

    private readonly List<TimerCommand> timerLog = [];

    private void CarryOut(CoordinatorResult result)
    {
        ErrorCode append = result.Records.Count == 0 ? ErrorCode.None : NextAppend;
        if (result.Records.Count > 0)
            NextAppend = ErrorCode.None;
        LogRecord[] written = [.. result.Records.Select((record, index) => Encode(record, Log.Count + index, ProducerId.None))];
        string before = append == ErrorCode.None ? "" : Durable();
        Shard.Undo.Begin();
        foreach (LogRecord record in written)
            ReplayLogged(record);
        if (append == ErrorCode.None)
        {
            Shard.Undo.Commit();
            Log.AddRange(written);
        }
        else
        {
            Shard.Undo.Revert();
            Assert.Equal(before, Durable());
        }

        foreach (TimerCommand command in result.Timers)
        {
            timers.Apply(command);
            timerLog.Add(command);
        }

        foreach (Reply reply in result.Replies)
        {
            Assert.True(outstanding.Remove(reply.Token), $"request {reply.Token.Value} is answered twice");
            answers.Add(reply.Token, reply.Response);
            Answered?.Invoke(reply.Token);
        }

        GroupInvariants.Check(Shard);
        if (append == ErrorCode.None)
        {
            Events.AddRange(result.Events);
            result.StartWork(this);
        }

        if (append != ErrorCode.None)
            CarryOut(result.Complete(NowMs, append));
        else if (result.AwaitsCommit)
            awaitingCommit.Enqueue(result);
        if (CommitsAtOnce)
            Commit();
        if (ComputesAtOnce)
            Compute();
    }

    public void AppendTransactional(CoordinatorRecord record, ProducerId producer)
    {
        LogRecord logged = Encode(record, Log.Count, producer);
        Log.Add(logged);
        ReplayLogged(logged);
    }

    public void EndTransaction(ProducerId producer, bool committed)
    {
        var logged = new LogRecord([], null, Log.Count, producer, committed);
        Log.Add(logged);
        ReplayLogged(logged);
    }

    private static LogRecord Encode(CoordinatorRecord record, long offset, ProducerId producer) =>
        new(CoordinatorRecordCodec.EncodeKey(record.Key), CoordinatorRecordCodec.EncodeValue(record), offset, producer, null)
        {
            TimestampMs = record.TimestampMs,
        };

    private void ReplayLogged(LogRecord record)
    {
        if (record.EndsTransaction is { } committed)
        {
            Shard.ReplayEndTransaction(record.Offset, record.Producer, committed);
            return;
        }

        CoordinatorRecord decoded = ShardDriver.Codec.Decode(record.Key, record.Value)!.Value;
        Shard.Replay(record.Offset, record.Producer, decoded with { TimestampMs = record.TimestampMs });
    }
}

/// <summary>Represents an encoded record, or a transaction marker.</summary>
internal sealed record LogRecord(byte[] Key, byte[]? Value, long Offset, ProducerId Producer, bool? EndsTransaction)
{
    public long TimestampMs { get; init; }
}

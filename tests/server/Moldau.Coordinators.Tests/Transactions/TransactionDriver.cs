using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

/// <summary>
/// Runs one shard with a manual clock, a log in memory and a cluster whose brokers take markers when the test lets them. Carries out results
/// as documented at <see cref="CoordinatorResult"/>.
/// </summary>
internal sealed class TransactionDriver : IShardContext, IShardServices, IProducerIds
{
    private static readonly CoordinatorRecordCodec Codec = new(CoordinatorKind.Transaction);

    private readonly Queue<CoordinatorResult> awaitingCommit = new();
    private readonly Dictionary<ReplyToken, object> answers = [];
    private readonly List<(WriteMarker Marker, Func<long, Outcome<IReadOnlyList<ErrorCode>>, CoordinatorResult> Then)> asked = [];
    private readonly TimerQueue timers = new();
    private readonly List<(byte[] Key, byte[]? Value)> log = [];
    private readonly TransactionConfig config;
    private TransactionShard shard;
    private long lastToken;
    private int gapAt = -1;

    public TransactionDriver(short transactionVersion, TransactionConfig? config = null)
    {
        this.config = config ?? new TransactionConfig();
        Topics = new TestCluster { TransactionVersion = transactionVersion };
        Topics.SetTopic("t", 3);
        shard = Load();
    }

    public TestCluster Topics { get; }

    public long NowMs { get; private set; } = 1_000_000;

    public int LeaderEpoch { get; private set; } = 1;

    /// <summary>Gets or sets whether records are committed when they are appended, or by <see cref="Commit"/>.</summary>
    public bool CommitsAtOnce { get; set; } = true;

    /// <summary>Gets or sets whether markers are written at once, or by <see cref="AnswerMarkers"/>.</summary>
    public bool WritesMarkers { get; set; } = true;

    /// <summary>Gets or sets the next producer id; -1 if there are none.</summary>
    public long NextProducerId { get; set; } = 100;

    /// <summary>Gets the markers that were sent, in order.</summary>
    public List<WriteMarker> Markers { get; } = [];

    public List<Occurrence> Events { get; } = [];

    /// <summary>Gets or sets the error with which appends fail.</summary>
    public ErrorCode AppendError { get; set; }

    public TransactionShard Shard => shard;

    int IShardContext.Partition => 0;

    IClusterView IShardContext.Cluster => Topics.Cluster;

    /// <summary>Loads the log into a new shard, as the next coordinator does.</summary>
    public void Reload()
    {
        LeaderEpoch++;
        awaitingCommit.Clear();
        asked.Clear();
        timers.Clear();
        shard = Load();
        if (CommitsAtOnce)
            Commit();
    }

    /// <summary>Replaces the latest records with a gap, and loads the rest.</summary>
    public void GiveUpFrom(int offset)
    {
        log.RemoveRange(offset, log.Count - offset);
        gapAt = offset;
        Reload();
    }

    public T Ask<T>(Func<TransactionShard, long, ReplyToken, CoordinatorResult> operation)
    {
        ReplyToken token = Begin(operation);
        Assert.True(answers.TryGetValue(token, out object? answer), "the request is not answered");
        return Assert.IsType<T>(answer);
    }

    public ReplyToken Begin(Func<TransactionShard, long, ReplyToken, CoordinatorResult> operation)
    {
        var token = new ReplyToken(++lastToken);
        CarryOut(operation(shard, NowMs, token));
        return token;
    }

    /// <summary>Returns the answer to a request; null if there is none yet.</summary>
    public object? Find(ReplyToken token) => answers.GetValueOrDefault(token);

    public bool IsAnswered(ReplyToken token) => answers.ContainsKey(token);

    public InitProducerIdResponse Init(string id, long producer = -1, short epoch = -1, int timeoutMs = 60_000) =>
        Init(
            new InitProducerIdRequest
            {
                TransactionalId = id,
                TransactionTimeoutMs = timeoutMs,
                ProducerId = producer,
                ProducerEpoch = epoch,
            }
        );

    public InitProducerIdResponse Init(InitProducerIdRequest request) =>
        Ask<InitProducerIdResponse>((shard, now, token) => shard.InitProducerId(now, request, token));

    public ErrorCode Add(string id, InitProducerIdResponse producer, params TopicPartition[] partitions) =>
        Add(id, producer.ProducerId, producer.ProducerEpoch, partitions);

    public ErrorCode Add(string id, long producer, short epoch, params TopicPartition[] partitions) =>
        Ask<ErrorCode>(
            (shard, now, token) =>
                shard.AddPartitions(
                    now,
                    new TransactionOwner(id, new ProducerId(producer), epoch),
                    partitions,
                    Topics.TransactionVersion,
                    token
                )
        );

    public EndTxnResponse End(string id, long producer, short epoch, bool committed) =>
        Ask<EndTxnResponse>((shard, now, token) => End(shard, now, token, id, producer, epoch, committed));

    public CoordinatorResult End(TransactionShard on, long now, ReplyToken token, string id, long producer, short epoch, bool committed) =>
        on.EndTransaction(
            now,
            new EndTxnRequest
            {
                TransactionalId = id,
                ProducerId = producer,
                ProducerEpoch = epoch,
                Committed = committed,
            },
            Topics.TransactionVersion,
            token
        );

    public DescribeTransactionsResponse.TransactionStateEntry Describe(string id) =>
        Ask<List<DescribeTransactionsResponse.TransactionStateEntry>>((shard, now, token) => shard.DescribeTransactions(now, [id], token))[
            0
        ];

    public string StateOf(string id) => Describe(id).TransactionState;

    public void Advance(long ms)
    {
        long end = NowMs + ms;
        while (timers.NextDeadlineMs is { } deadlineMs && deadlineMs <= end)
        {
            NowMs = Math.Max(NowMs, deadlineMs);
            while (timers.TryTakeDue(NowMs, out TimerKey? timer))
                CarryOut(shard.OnTimer(NowMs, timer));
        }

        NowMs = end;
    }

    /// <summary>Tells the shard that the log is committed, without completing the results that wait for that.</summary>
    public void ReportCommit()
    {
        if (shard.OnCommitted(NowMs, log.Count) is { } result)
            CarryOut(result);
    }

    public void Commit()
    {
        ReportCommit();
        while (awaitingCommit.TryDequeue(out CoordinatorResult? written))
            CarryOut(written.Complete(NowMs, ErrorCode.None));
    }

    /// <summary>Lets the brokers answer all markers that were sent.</summary>
    public void AnswerMarkers(ErrorCode error = ErrorCode.None)
    {
        var waiting = asked.ToList();
        asked.Clear();
        foreach ((WriteMarker marker, var then) in waiting)
            CarryOut(then(NowMs, new Outcome<IReadOnlyList<ErrorCode>>(ErrorCode.None, [.. marker.Partitions.Select(_ => error)])));
    }

    ProducerId IProducerIds.Take() => NextProducerId < 0 ? ProducerId.None : new ProducerId(NextProducerId++);

    void IShardServices.Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then)
    {
        var marker = (WriteMarker)(object)question;
        Markers.Add(marker);
        asked.Add((marker, (Func<long, Outcome<IReadOnlyList<ErrorCode>>, CoordinatorResult>)(object)then));
        if (WritesMarkers)
            AnswerMarkers();
    }

    void IShardServices.Compute<T>(Func<T> work, Func<long, Outcome<T>, CoordinatorResult> then) => throw new NotSupportedException();

    private TransactionShard Load()
    {
        var loaded = new TransactionShard(config, this, this);
        for (int i = 0; i < log.Count; i++)
        {
            loaded.Replay(i, ProducerId.None, Codec.Decode(log[i].Key, log[i].Value)!.Value);
            if (i + 1 == gapAt)
                loaded.ReplayGap();
        }

        foreach (TimerCommand command in loaded.OnLoaded(NowMs).Timers)
            timers.Apply(command);
        return loaded;
    }

    private void CarryOut(CoordinatorResult result)
    {
        if (AppendError != ErrorCode.None && result.Records.Count > 0)
        {
            CarryOut(result.Complete(NowMs, AppendError));
            return;
        }

        shard.Undo.Begin();
        foreach (CoordinatorRecord record in result.Records)
        {
            byte[] key = CoordinatorRecordCodec.EncodeKey(record.Key);
            byte[]? value = CoordinatorRecordCodec.EncodeValue(record);
            shard.Replay(log.Count, ProducerId.None, Codec.Decode(key, value)!.Value);
            log.Add((key, value));
        }

        shard.Undo.Commit();
        foreach (TimerCommand command in result.Timers)
            timers.Apply(command);
        foreach (Reply reply in result.Replies)
            answers.Add(reply.Token, reply.Response);
        Events.AddRange(result.Events);
        result.StartWork(this);
        if (result.AwaitsCommit)
            awaitingCommit.Enqueue(result);
        if (CommitsAtOnce)
            Commit();
    }
}

using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Operations.DeadLetters;

/// <summary>Sends the dead letters of a topic back to their origins, each of them once. Not thread-safe.</summary>
/// <remarks>
/// A record and its receipt are written in one transaction. All redrives of a topic have the same transactional id, and read the receipts
/// only after they have taken it: an earlier redrive is fenced by then, and its last transaction has ended.
/// </remarks>
internal sealed class Redrive : IAsyncDisposable
{
    private const string Policy = "cleanup.policy",
        Compact = "compact";

    private const int TransactionRecordsMax = 500,
        TransactionBytesMax = 4 * 1024 * 1024;

    /// <summary>With a rate, this many transactions share the records of a second.</summary>
    private const int TransactionsPerSecond = 10;

    private readonly IClusterAccess cluster;
    private readonly string topic;
    private readonly RedriveReceipts receipts;
    private readonly Producer producer;
    private readonly RedriveObstacles obstacles;

    private Redrive(IClusterAccess cluster, string topic)
    {
        this.cluster = cluster;
        this.topic = topic;
        receipts = new RedriveReceipts(topic);
        obstacles = new RedriveObstacles(cluster, topic);
        producer = new Producer(
            cluster.Client,
            new ProducerOptions
            {
                TransactionalId = $"moldau-redrive-{topic}",
                // The origin decides how large a record may be, and it may have fitted there only because it was compressed.
                RequestBytesMax = 64 * 1024 * 1024,
                Compression = CompressionType.Gzip,
                TraceHeaders = false,
                BlockTimeout = cluster.Timeout,
                ThrowOnUnobservedFailures = false,
            }
        );
    }

    /// <summary>Gets the number of dead letters that this instance has sent back.</summary>
    public long Sent { get; private set; }

    /// <summary>Gets or sets what is told of a dead letter that cannot be sent back, with the reason as sentences.</summary>
    public Action<DeadLetter, string> Refused { get; set; } = static (_, _) => { };

    /// <summary>Begins to redrive a topic. A redrive of it that is still running fails.</summary>
    /// <exception cref="KafkaException">The receipts cannot be read, or the user lacks a permission.</exception>
    public static async Task<Redrive> BeginAsync(IClusterAccess cluster, string topic)
    {
        var redrive = new Redrive(cluster, topic);
        try
        {
            await redrive.TakeOverAsync();
            return redrive;
        }
        catch
        {
            await redrive.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends one dead letter back, and returns where it has arrived.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="record">The dead letter.</param>
    /// <param name="origin">The origin that the operator has confirmed.</param>
    /// <exception cref="UsageException">It has another origin, cannot be sent back, or was already.</exception>
    public static async Task<DeliveryReport> OneAsync(IClusterAccess cluster, ConsumedRecord record, string origin)
    {
        var letter = new DeadLetter(record);
        if ((letter.Refusal ?? (letter.Origin == origin ? null : $"Its origin is {letter.Origin}, not {origin}.")) is { } refusal)
            throw new UsageException(refusal);
        await using Redrive redrive = await BeginAsync(cluster, record.Partition.Topic);
        if (redrive.receipts.SentAtMs(record) is { } sentAtMs)
            throw new UsageException($"This dead letter was sent back at {Numbers.Time(sentAtMs)}.");
        if (await redrive.obstacles.FindAsync(letter) is { } obstacle)
            throw new UsageException(obstacle);
        return await redrive.CommitAsync(redrive.RecordsOf([letter]));
    }

    /// <summary>Sends back those of some dead letters that have no receipt. A cancellation takes effect between two transactions.</summary>
    /// <param name="letters">The dead letters. The operator has named or confirmed their origins.</param>
    /// <param name="max">The most to send.</param>
    /// <param name="perSecond">The most to send in a second; null for no limit.</param>
    /// <exception cref="KafkaException">A transaction has failed. Another call continues.</exception>
    public async Task SendAsync(IAsyncEnumerable<DeadLetter> letters, long max, double? perSecond)
    {
        int size = (int)Math.Clamp(perSecond / TransactionsPerSecond ?? TransactionRecordsMax, 1, TransactionRecordsMax);
        long began = cluster.Time.GetTimestamp();
        List<DeadLetter> batch = [];
        long bytes = 0;
        await foreach (DeadLetter letter in letters)
        {
            if (!await IsOpenAsync(letter))
                continue;
            batch.Add(letter);
            bytes += letter.Record.Bytes;
            if (batch.Count < size && bytes < TransactionBytesMax && Sent + batch.Count < max)
                continue;
            await PaceAsync(began, perSecond);
            await SendAsync(batch);
            batch.Clear();
            bytes = 0;
            if (Sent >= max)
                return;
        }

        if (batch.Count == 0)
            return;
        await PaceAsync(began, perSecond);
        await SendAsync(batch);
    }

    /// <summary>Removes the receipts of dead letters that no longer exist.</summary>
    public async Task ForgetExpiredAsync(TopicExtent letters)
    {
        foreach (ProducerRecord[] tombstones in receipts.Expired(letters.Starts).Chunk(10 * TransactionRecordsMax))
            await CommitAsync(tombstones);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => producer.DisposeAsync();

    private static bool IsFaultOfRecord(KafkaException failure) =>
        ((failure as TransactionFailedException)?.InnerException as KafkaException ?? failure).Code
            is ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.InvalidRecord;

    private static bool IsFenced(KafkaException failure) =>
        failure.Code is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch
        || (failure.InnerException is KafkaException cause && IsFenced(cause));

    private async Task TakeOverAsync()
    {
        if (
            await cluster.Admin.Topics.DescribeAsync([receipts.Topic], cluster.Cancellation)
            is [{ Error: ErrorCode.UnknownTopicOrPartition }]
        )
        {
            var compacted = new NewTopic(receipts.Topic, 1) { Configs = new Dictionary<string, string> { [Policy] = Compact } };
            TopicCreation created = (await cluster.Admin.Topics.CreateAsync([compacted], cancellation: cluster.Cancellation))[0];
            if (created.Error != ErrorCode.TopicAlreadyExists)
                created.ThrowIfFailed();
        }
        else if (await FindPolicyAsync() is { } policy and not Compact)
        {
            throw new UsageException(
                $"topic '{receipts.Topic}' has {Policy}={policy}, so that receipts would expire, and their dead letters be sent again. "
                    + $"Run 'moldau topic alter {receipts.Topic} -c {Policy}={Compact}' first"
            );
        }

        await (await producer.BeginTransactionAsync(cancellation: cluster.Cancellation)).DisposeAsync();
        await receipts.AddAsync(
            await TopicExtent.OfAsync(cluster, [new TopicPartition(receipts.Topic, 0)], IsolationLevel.ReadUncommitted)
        );
    }

    // Returns null if the user may not read it, or the broker has not heard of the topic yet.
    private async Task<string?> FindPolicyAsync()
    {
        try
        {
            var resource = new ConfigResource(ConfigResourceType.Topic, receipts.Topic);
            IReadOnlyList<ConfigEntry> configs = await cluster.Admin.Configs.DescribeAsync(resource, cancellation: cluster.Cancellation);
            return configs.FirstOrDefault(static each => each.Name == Policy)?.Value;
        }
        catch (KafkaException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }

    private async ValueTask<bool> IsOpenAsync(DeadLetter letter)
    {
        if (receipts.SentAtMs(letter.Record) is not null)
            return false;
        if (await obstacles.FindAsync(letter) is not { } obstacle)
            return true;
        Refused(letter, obstacle);
        return false;
    }

    private async Task PaceAsync(long began, double? perSecond)
    {
        cluster.Cancellation.ThrowIfCancellationRequested();
        if (perSecond is { } rate && TimeSpan.FromSeconds(Sent / rate) - cluster.Time.GetElapsedTime(began) is { Ticks: > 0 } early)
            await Task.Delay(early, cluster.Time, cluster.Cancellation);
    }

    // A record that its origin refuses fails the whole transaction. It is found by halving.
    private async Task SendAsync(List<DeadLetter> letters)
    {
        try
        {
            await CommitAsync(RecordsOf(letters));
            Sent += letters.Count;
        }
        catch (KafkaException e) when (IsFaultOfRecord(e) && letters is [var only])
        {
            Refused(only, $"Its origin refuses it: {(e.InnerException ?? e).Message}");
        }
        catch (KafkaException e) when (IsFaultOfRecord(e))
        {
            await SendAsync(letters[..(letters.Count / 2)]);
            await SendAsync(letters[(letters.Count / 2)..]);
        }
    }

    private ProducerRecord[] RecordsOf(List<DeadLetter> letters) =>
        [.. letters.Select(static letter => letter.ToOriginal()), .. letters.Select(letter => receipts.For(letter.Record))];

    // Returns the position of the first record.
    private async Task<DeliveryReport> CommitAsync(ProducerRecord[] records)
    {
        try
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: CancellationToken.None);
            Delivery first = await transaction.EnqueueAsync(records[0], CancellationToken.None);
            foreach (ProducerRecord record in records.Skip(1))
                await transaction.EnqueueAsync(record, CancellationToken.None);
            await transaction.CommitAsync(CancellationToken.None);
            return await first;
        }
        catch (KafkaException e) when (IsFenced(e))
        {
            throw new KafkaException(
                ErrorCode.ProducerFenced,
                $"another redrive of '{topic}' has begun, so this one stops. No record was sent twice. Run it again for those that are left",
                e
            );
        }
    }
}

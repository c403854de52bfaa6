using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Cleaning;

namespace Moldau.Storage.Tests;

/// <summary>
/// Runs all work on the caller's stack, so that a step is complete when it returns. Time passes only when the test advances it.
/// </summary>
internal sealed class InlineScheduler(FakeTimeProvider time, ulong seed = 1, bool pauses = false) : IScheduler
{
    private ulong random = seed;

    public TimeProvider Time => time;

    public void FillRandom(Span<byte> target)
    {
        foreach (ref byte value in target)
        {
            random = random * 6364136223846793005 + 1442695040888963407;
            value = (byte)(random >> 33);
        }
    }

    public Task Start(string name, Func<Task> loop) => loop();

    public Task RunBlocking(Action work)
    {
        try
        {
            work();
            return Task.CompletedTask;
        }
        catch (Exception failure)
        {
            return Task.FromException(failure);
        }
    }

    // Only for tests with a second thread.
    public void Pause(TimeSpan delay)
    {
        if (pauses)
            Thread.Sleep(delay);
    }

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, time, cancellation);
}

/// <summary>Represents a log store on a given file system, with its own clock.</summary>
internal sealed class TestStore : IAsyncDisposable, ILogListener
{
    public static readonly DateTimeOffset Epoch = DateTimeOffset.FromUnixTimeMilliseconds(1_795_500_000_000);

    /// <summary>The manifest of the log that <see cref="Create"/> makes for topic <c>t</c> in <c>/data</c>.</summary>
    public static readonly string Manifest = Storage.Manifests.ManifestFile.PathOf("/data/t-0", new Uuid(1, 1));

    private bool closed;

    private TestStore(LogStore logs, FakeTimeProvider time, ILogListener? listener)
    {
        Logs = logs;
        Time = time;
        logs.Listener = listener ?? this;
    }

    public LogStore Logs { get; }

    public FakeTimeProvider Time { get; }

    public List<(LogDirectory Directory, Exception Cause)> Failures { get; } = [];

    public List<PartitionLog> Flushes { get; } = [];

    public int Appends { get; private set; }

    public static async Task<TestStore> Open(
        IFileSystem files,
        string directory,
        LogConfig? config = null,
        FlushPolicy policy = FlushPolicy.Fsync,
        DateTimeOffset? now = null,
        Func<TopicPartition, LogConfig?>? configOf = null,
        long producerExpirationMs = 86_400_000,
        bool waitsForMetadata = false,
        int journalBytes = 0,
        ulong seed = 1,
        ILogListener? listener = null,
        string? journalDirectory = null,
        string? givenUpJournal = null,
        bool pauses = false
    )
    {
        var time = new FakeTimeProvider(now ?? Epoch);
        var options = new LogStoreOptions
        {
            Directories = directory.Split(','),
            DefaultConfig = config ?? LogConfig.Default,
            FlushPolicy = policy,
            ConfigOf = configOf,
            ProducerExpirationMs = producerExpirationMs,
            WaitsForMetadata = waitsForMetadata,
            JournalBytes = journalBytes,
            JournalDirectory = journalDirectory,
            IsJournalGivenUp = code => code == givenUpJournal,
        };
        LogStore logs = await LogStore.OpenAsync(options, files, new InlineScheduler(time, seed, pauses), NullLogger.Instance);
        return new TestStore(logs, time, listener);
    }

    public PartitionLog this[string topic, int partition] =>
        Logs.Find(new TopicPartition(topic, partition)) ?? throw new KeyNotFoundException($"{topic}-{partition}");

    public PartitionLog Create(string topic, LogConfig? config = null) =>
        Logs.Create(new TopicPartition(topic, 0), new Uuid(1, topic.Length), config ?? LogConfig.Default);

    /// <summary>Cleans all logs that are due. Returns the number of cleanings.</summary>
    public async Task<int> Clean(CleanerOptions? options = null)
    {
        CleanerOptions used = options ?? new CleanerOptions();
        CleanerWorker lane = CleanerWorker.Of(new InlineScheduler(Time), used, new IoBudget(used.IoBytesPerSecondMax));
        int cleaned = 0;
        while (cleaned < 1000 && await Logs.LogCleaner.CleanOneAsync(lane))
            cleaned++;
        return cleaned;
    }

    public async Task Close(bool clean = true)
    {
        closed = true;
        await Logs.CloseAsync(clean, brokerEpoch: 7);
    }

    public void Appended(PartitionLog log) => Appends++;

    public void Flushed(PartitionLog log) => Flushes.Add(log);

    public void Failed(LogDirectory directory, Exception cause) => Failures.Add((directory, cause));

    public async ValueTask DisposeAsync()
    {
        if (!closed)
            await Close(clean: false);
    }
}

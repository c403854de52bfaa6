using System.Diagnostics;
using System.Net;
using System.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Requests;

/// <summary>
/// Bytes that a request allocates in steady state, from its frame to its encoded response, with a real log and the accounting of clients.
/// </summary>
public sealed class AllocationTests : IAsyncLifetime
{
    private const int Partitions = 20,
        WarmUp = 300,
        Measured = 2000,
        Measurements = 5;

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-allocation").FullName;
    private readonly PartitionTable partitions = new();
    private readonly MetadataCache metadata = new();
    private ThreadPoolScheduler scheduler = null!;
    private Purgatory purgatory = null!;
    private LogStore store = null!;
    private HandlerTable handlers = null!;

    public async ValueTask InitializeAsync()
    {
        scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => throw failure);
        purgatory = new Purgatory(scheduler.Time);
        store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = [folder], FlushPolicy = FlushPolicy.PageCache },
            new PhysicalFileSystem(),
            new ThreadPoolScheduler(new StoppedClock(), (_, failure) => throw failure),
            NullLogger.Instance
        );
        store.Listener = new LogEvents(partitions, new TopicPartition("none", 0), _ => { }, NullLogger.Instance) { Store = store };
        for (int i = 0; i < Partitions; i++)
            Host(i);
        var finder = new PartitionFinder(partitions, metadata, nodeId: 1);
        handlers = new HandlerTable([
            new ProduceHandler(finder, metadata, purgatory, scheduler),
            new FetchHandler(
                new FetchSessionLookup(new FetchSessionCache(scheduler, 0)),
                new IdleTargets(metadata, scheduler.Time),
                new FetchReader(finder),
                new FetchResponseWriter(metadata),
                new FetchWait(purgatory),
                () => int.MaxValue
            ),
        ]);
    }

    public async ValueTask DisposeAsync()
    {
        await store.CloseAsync(clean: false);
        purgatory.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_produce_request_allocates_little_and_only_an_end_mark_per_partition()
    {
        ProduceRequest request = Batches.Produce("t", 0, Batches.Of(Now(), "some", "values"), acks: 1);
        for (int i = 1; i < Partitions; i++)
            Batches.Add(request, "t", i, Batches.Of(Now(), "some", "values"));
        // 40 per partition: the new end mark of the log, which readers read without a lock.
        await AssertWithinAsync(request, 9, 160 + (Partitions * 40));
    }

    [Fact]
    public async Task A_fetch_request_allocates_little_and_only_file_references_per_partition()
    {
        await MeasureAsync(Batches.Produce("t", 0, Batches.Of(Now(), new string('x', 1000)), acks: 1), 9);
        FetchRequest request = Batches.Fetch("t", 0, 0, maxBytes: 20_000);
        for (int i = 1; i < Partitions; i++)
            Batches.Add(request, "t", i, 0);
        await AssertWithinAsync(request, 11, 128 + (Partitions * 300));
    }

    // In a debug build every call of an async method allocates its state.
    private static double Budget(double bytes) =>
        typeof(ClientConnection).Assembly.GetCustomAttribute<DebuggableAttribute>() is { IsJITOptimizerDisabled: true }
            ? bytes + 1024
            : bytes;

    // A garbage collection, which other tests may cause, adds the rest of the allocation context to the count of a thread. So the smallest
    // of several measurements counts.
    private async Task AssertWithinAsync(IRequest request, short version, double bytes)
    {
        double least = double.MaxValue;
        for (int i = 0; i < Measurements && least > Budget(bytes); i++)
            least = Math.Min(least, await MeasureAsync(request, version));
        Assert.InRange(least, 0, Budget(bytes));
    }

    private void Host(int number)
    {
        var name = new TopicPartition("t", number);
        var hosted = new HostedPartition(
            name,
            new Uuid(1, 1),
            store.Create(name, new Uuid(1, 1), LogConfig.Default),
            new BrokerId(1),
            countsFlushedOnly: false
        );
        hosted.Apply(
            new PartitionRegistration
            {
                Replicas = [1],
                Directories = [Uuid.Zero],
                Isr = [1],
                Leader = 1,
                LeaderEpoch = 0,
                PartitionEpoch = 0,
            }
        );
        // Otherwise the first request changes threads, and the responses behind it may be sent together.
        hosted.Log.PrepareFirstAppend();
        partitions.Add(hosted);
    }

    private long Now() => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    // Every operation completes synchronously, so that the read loop runs on this thread from the first frame to the last.
    private async Task<double> MeasureAsync(IRequest request, short version)
    {
        var script = new ScriptedConnection(RawClient.Encode(request, version, 1), WarmUp + Measured, WarmUp);
        var parts = new ServerParts(
            new NetworkOptions(),
            handlers,
            scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        )
        {
            Outcomes = new RequestOutcomes(new ClientTable(scheduler.Time), new EventLog(1, scheduler.Time, NullLogger.Instance)),
        };
        var connection = new ClientConnection(script, new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker), parts);
        await connection.RunAsync();
        Assert.Equal(WarmUp + Measured, script.Sends);
        return script.AllocatedBytes / (double)Measured;
    }

    // On a busy machine a write would seem to have blocked, and the next appends would leave the measured thread.
    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}

using System.Runtime.CompilerServices;
using Avro.File;
using Avro.Generic;
using Microsoft.Extensions.Time.Testing;
using Moldau.ObjectStores;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Tests what a sink finds out about existing files. Those in a folder have no labels, like the files of other writers in S3.</summary>
public sealed class FileSurveyTests : IDisposable
{
    private const string ByItem = "partitioner.class=FieldPartitioner";

    private readonly FolderAsBucket bucket = new();
    private readonly FakeTimeProvider clock = new(new(2024, 12, 30, 23, 50, 0, default));

    public void Dispose() => bucket.Dispose();

    [Theory]
    [InlineData("format.class=JsonFormat")]
    [InlineData("s3.compression.type=gzip")]
    [InlineData("format.class=AvroFormat", "avro.codec=snappy")]
    [InlineData("format.class=ParquetFormat")]
    [InlineData("store.kafka.keys=true", "store.kafka.headers=true")]
    [InlineData(ByItem, "partition.field.name=item")]
    [InlineData("partitioner.class=HourlyPartitioner")]
    public async Task A_rewind_by_one_record_waits_and_a_start_after_the_files_does_not(params string[] settings)
    {
        await using SinkTaskDriver sink = await Sink(bucket, settings).Started();
        await sink.PutAsync(OrdersFrom(0, 20));
        string[] files = bucket.Keys;

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => ContinueAtAsync(sink, 19));
        Assert.Equal(files, bucket.Keys);
        await ContinueAtAsync(sink, 20);

        Assert.Contains("already reach offset 19", wait.Message, StringComparison.Ordinal);
        Assert.Equal(30, sink.Offsets[Orders]);
    }

    [Fact]
    public async Task The_records_in_all_blocks_of_a_file_of_Apache_Avro_are_counted()
    {
        var schema = (global::Avro.RecordSchema)
            global::Avro.Schema.Parse("""{"type":"record","name":"R","fields":[{"name":"id","type":"int"}]}""");
        using (var file = DataFileWriter<GenericRecord>.OpenWriter(new GenericDatumWriter<GenericRecord>(schema), NewFile(5, ".avro")))
        {
            file.SetSyncInterval(32);
            GenericRecord record = new(schema);
            record.Add("id", 1);
            for (int i = 0; i < 200; i++)
                file.Append(record);
        }
        await using SinkTaskDriver sink = Sink(bucket);

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => ContinueAtAsync(sink, 100));

        Assert.Contains("already reach offset 204", wait.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".bin", "one record\nwith\nfour\nlines\n")]
    [InlineData(".avro", "damaged")]
    [InlineData(".avro", "Obj")]
    [InlineData(".snappy.parquet", "PAR1")]
    [InlineData(".json.gz", "damaged")]
    public async Task A_file_that_cannot_be_counted_does_not_stop_the_sink(string extension, string content)
    {
        await File.WriteAllTextAsync(NewFile(0, extension), content);
        await using SinkTaskDriver sink = Sink(bucket);

        await ContinueAtAsync(sink, 1);

        Assert.Equal(11, sink.Offsets[Orders]);
    }

    [Fact]
    public async Task A_listing_of_an_hour_postpones_the_records_and_then_finds_a_rewind()
    {
        TaskCompletionSource listed = new();
        await using SinkTaskDriver first = await Sink(bucket).Started();
        await first.PutAsync(OrdersFrom(0, 20));
        await using SinkTaskDriver sink = Sink(new HeldListings(bucket, listed.Task));

        Task put = ContinueAtAsync(sink, 5);
        while (!put.IsCompleted)
        {
            clock.Advance(TimeSpan.FromHours(1));
            await Task.Yield();
        }
        await Assert.ThrowsAsync<PostponedException>(() => put);
        await sink.CommitAsync();
        listed.SetResult();
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(5, 10)));

        Assert.Contains("already reach offset 19", wait.Message, StringComparison.Ordinal);
        Assert.Equal(5, sink.Offsets[Orders]);
    }

    [Theory]
    [InlineData(0, "partitioner.class=DefaultPartitioner", true)]
    [InlineData(5, "partitioner.class=DefaultPartitioner", false)]
    [InlineData(0, "partitioner.class=HourlyPartitioner", false)]
    public async Task A_sink_that_may_not_list_goes_on_only_if_a_repeated_file_would_have_the_same_name(
        int offset,
        string partitioner,
        bool goesOn
    )
    {
        Task denial = Task.FromException(new ObjectStoreException(ObjectStoreFailure.Denied, "no listing"));
        await using SinkTaskDriver sink = await Sink(new HeldListings(bucket, denial), partitioner).Started();

        Exception? wait = await Xunit.Record.ExceptionAsync(() => sink.PutAsync(OrdersFrom(offset, 10)));

        Assert.Equal(goesOn ? 1 : 0, bucket.Keys.Length);
        Assert.Equal(!goesOn, wait is RetriableException && wait.Message.Contains("Allow it to list", StringComparison.Ordinal));
    }

    private static SinkRecord[] OrdersFrom(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(static id => OrderAt(id, id, $"item{id % 3}"))];

    private static async Task ContinueAtAsync(SinkTaskDriver sink, int offset)
    {
        sink.Commits[Orders] = new(offset, Note: null);
        await sink.StartAsync();
        await sink.PutAsync(OrdersFrom(offset, 10));
    }

    private string NewFile(int offset, string extension) =>
        Path.Join(Directory.CreateDirectory(bucket.PathOf("topics/orders/partition=0")).FullName, $"orders+0+{offset:D10}{extension}");

    private SinkTaskDriver Sink(IStoreProvider provider, params string[] settings) =>
        new(
            new ConnectPlugins().AddSinks(provider),
            Config(["connector.class=S3Sink", "s3.bucket.name=b", "format.class=JsonFormat", "flush.size=10", .. settings])
        )
        {
            Time = clock,
        };

    /// <summary>Gives the sink a bucket whose listings wait for a task, and fail with it.</summary>
    private sealed class HeldListings(FolderAsBucket bucket, Task release) : IStoreProvider
    {
        public StoreKind Kind => bucket.Kind;

        public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => new HeldStore(bucket.Open(settings, scheduler), release);

        public IRequestSigner? CreateSigner(SigningOptions options, IScheduler scheduler) => null;
    }

    private sealed class HeldStore(IObjectStore store, Task release) : IObjectStore
    {
        public string Address => store.Address;

        public async IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
        {
            await release.WaitAsync(cancellation);
            await foreach (ObjectInfo file in store.ListAsync(prefix, cancellation))
                yield return file;
        }

        public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            store.PutAsync(key, content, cancellation);

        public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            store.PutIfAbsentAsync(key, content, cancellation);

        public IObjectUpload BeginUpload(string key) => store.BeginUpload(key);

        public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation) =>
            store.ReadAsync(key, position, target, cancellation);

        public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
            store.GetAsync(key, maxBytes, cancellation);

        public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation) => store.DeleteAsync(keys, cancellation);

        public Task AbortUploadsAsync(string key, CancellationToken cancellation) => store.AbortUploadsAsync(key, cancellation);

        public void Dispose() => store.Dispose();
    }
}

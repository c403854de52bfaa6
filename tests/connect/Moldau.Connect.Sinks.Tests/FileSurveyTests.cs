using System.Runtime.CompilerServices;
using System.Text;
using Avro.File;
using Avro.Generic;
using Microsoft.Extensions.Time.Testing;
using Moldau.Client.Producing;
using Moldau.ObjectStores;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;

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

    // Every second offset is unused, every fifth record is a tombstone, and each value has line breaks.
    [Theory]
    [InlineData("format.class=JsonFormat")]
    [InlineData("format.class=StringFormat", "s3.compression.type=gzip")]
    [InlineData("format.class=ByteArrayFormat")]
    [InlineData("format.class=ByteArrayFormat", "format.bytearray.separator=")]
    [InlineData("format.class=ByteArrayFormat", "format.bytearray.separator=--", "format.bytearray.extension=.json")]
    [InlineData("format.class=ByteArrayFormat", "partitioner.class=HourlyPartitioner", "timestamp.extractor=Record")]
    [InlineData("format.class=AvroFormat", "behavior.on.null.values=write", "store.kafka.keys=true")]
    [InlineData("format.class=AvroFormat", "behavior.on.null.values=write", "store.kafka.keys=true", "partitioner.class=HourlyPartitioner")]
    public async Task A_rewind_by_one_record_waits_also_if_offsets_are_unused_and_records_have_their_separator(params string[] settings)
    {
        bool isText = settings[0] == "format.class=StringFormat";
        SinkRecord[] records = [.. Enumerable.Range(0, 60).Select(RecordAt)];
        await using SinkTaskDriver sink = await Sink(bucket, ["behavior.on.null.values=ignore", "flush.size=20", .. settings]).Started();
        records.ToList().ForEach(sink.History.Add);
        await sink.PutAsync(records[..30]);
        int last = settings.Contains("behavior.on.null.values=write") ? 19 : 23;

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => ContinueWithAsync(last));
        await ContinueWithAsync(last + 1);

        Assert.Contains($"already reach offset {records[last].Offset},", wait.Message, StringComparison.Ordinal);
        Assert.InRange(sink.Offsets[Orders], records[last + 20].Offset, long.MaxValue);

        SinkRecord RecordAt(int index)
        {
            string text = string.Concat(Enumerable.Repeat("a-\n", index % 3));
            object value = isText ? text : Encoding.UTF8.GetBytes(text + "b");
            return Record(2 * index, null, key: index) with
            {
                ValueSchema = isText ? Schema.String : Schema.Bytes,
                Value = index % 5 == 4 ? null : value,
                TimestampMs = index % 2 * 3_600_000,
            };
        }

        async Task ContinueWithAsync(int index)
        {
            sink.Commits[Orders] = new(records[index].Offset, Note: null);
            await sink.StartAsync();
            await sink.PutAsync(records[index..]);
        }
    }

    [Fact]
    public async Task A_rewind_into_files_in_more_folders_than_the_listing_keeps_waits()
    {
        SinkRecord[] records = [.. Enumerable.Range(0, 1800).Select(static id => OrderAt(id, id, $"item{id % 300}"))];
        await using SinkTaskDriver sink = await Sink(bucket, ByItem, "partition.field.name=item", "flush.size=900").Started();
        records.ToList().ForEach(sink.History.Add);
        await sink.PutAsync(records[..900]);

        sink.Commits[Orders] = new(899, Note: null);
        await sink.StartAsync();
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records[899..]));

        Assert.Contains("Offset 899 follows from the number of records", wait.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Older_files_with_records_that_the_sink_now_leaves_out_do_not_stop_it()
    {
        SinkRecord[] records = [.. OrdersFrom(0, 40).Select(static record => record with { TimestampMs = record.Offset * 360_000 })];
        await using SinkTaskDriver sink = await Sink(
                bucket,
                "partitioner.class=HourlyPartitioner",
                "timestamp.extractor=Record",
                "rotate.interval.ms=3600000",
                "flush.size=1000"
            )
            .Started();
        records.Where(static record => record.Offset is not (3 or 12)).ToList().ForEach(sink.History.Add);
        await sink.PutAsync(records[..26]);
        await sink.StartAsync();

        sink.Commits[Orders] = new(20, Note: null);
        await sink.PutAsync(records[20..]);

        Assert.Equal(30, sink.Offsets[Orders]);
    }

    [Theory]
    [InlineData("delete", 0, true)]
    [InlineData("delete", 1, false)]
    [InlineData("compact", 0, false)]
    public async Task A_worker_finds_the_end_of_a_file_of_bytes_in_the_topic_if_that_still_has_its_records(
        string policy,
        int start,
        bool isFound
    )
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using TestConnect worker = await kafka.StartConnectAsync(new ConnectPlugins().AddSinks(bucket));
        await kafka.CreateTopicAsync("orders", configuration: Config($"cleanup.policy={policy}"));
        await using Producer producer = new(kafka.Client, new() { TransactionalId = "writer" });
        foreach (string value in (string[])["a\na", "b", "c\n", "d"])
        {
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await transaction.EnqueueAsync(new("orders", "key"u8.ToArray(), Encoding.UTF8.GetBytes(value)));
            await transaction.CommitAsync();
        }
        if (start > 0)
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = start });
        await File.WriteAllTextAsync(NewFile(0, ".bin"), "a\na\nb\nc\n\n");
        await kafka.Client.Admin.Groups.AlterOffsetsAsync("connect-archive", [new(Orders, 4)]);

        await worker.RunAsync(
            "archive",
            Config(
                "connector.class=S3Sink",
                "topics=orders",
                "s3.bucket.name=b",
                "format.class=ByteArrayFormat",
                "key.converter=ByteArrayConverter",
                "value.converter=ByteArrayConverter",
                "flush.size=2"
            )
        );

        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(60));
        PollPace pace = new(TimeSpan.FromMilliseconds(50));
        while (bucket.Keys.Length == 1 && !await IsWaitingAsync())
            await pace.PauseAsync(limit.Token);
        Assert.Equal(isFound, await IsWaitingAsync());

        async Task<bool> IsWaitingAsync() =>
            (await worker.Http.GetStringAsync("connectors?expand=status")).Contains("already reach offset 4,", StringComparison.Ordinal);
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

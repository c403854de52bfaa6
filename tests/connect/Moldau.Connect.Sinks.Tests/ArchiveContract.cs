using System.Text;
using System.Text.Json.Nodes;
using Amazon.S3;
using Microsoft.Extensions.Time.Testing;
using Moldau.ObjectStores;
using Moldau.ObjectStores.S3;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>
/// Tests, for each kind of store, that no file is replaced by one with other records, and that no record is in two files.
/// </summary>
public abstract class ArchiveContract
{
    private const string Schedule = "rotate.schedule.interval.ms=600000";

    private readonly FakeTimeProvider clock = new(new(2024, 12, 30, 23, 50, 0, default));

    protected Dictionary<TopicPartition, SinkCommit> Commits { get; } = [];

    protected string Folder { get; } = "f" + Guid.NewGuid().ToString("N");

    protected abstract string[] Destination { get; }

    protected virtual IStoreProvider Provider => new S3StoreProvider();

    [Theory]
    [InlineData("flush.size=100")]
    [InlineData("flush.size=30")]
    [InlineData("partitioner.class=HourlyPartitioner")]
    public async Task Another_topic_or_connector_with_the_same_offsets_replaces_nothing(string setting)
    {
        await using SinkTaskDriver first = await Sink().Started();
        await first.PutAsync(OrdersFrom(0, 100));
        Commits.Clear();
        await using SinkTaskDriver second = await Sink(setting).Started();

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => second.PutAsync(OrdersFrom(0, 100, "other")));

        Assert.Contains("another topics.dir", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(100);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public async Task A_name_that_was_taken_after_the_start_is_not_replaced(int length)
    {
        await using SinkTaskDriver sink = await Sink().Started();
        await sink.PutAsync(OrdersFrom(0, 100));
        await using SinkTaskDriver other = await Sink().Started();
        await other.PutAsync(OrdersFrom(100, 100));

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(100, 100, new('y', length))));

        Assert.Contains("exists with other content", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(200);
    }

    [Fact]
    public async Task A_frozen_task_whose_schedule_is_due_writes_nothing()
    {
        await using SinkTaskDriver zombie = await Sink(Schedule).Started();
        await zombie.PutAsync(OrdersFrom(0, 10));
        zombie.IsFenced = true;
        await using SinkTaskDriver owner = await Sink(Schedule).Started();
        await owner.PutAsync(OrdersFrom(0, 100));
        clock.Advance(TimeSpan.FromMinutes(10));

        await Assert.ThrowsAsync<RetriableException>(() => zombie.PutAsync([]));

        await AssertEachOnceAsync(100);
    }

    [Theory]
    [InlineData(Schedule)]
    [InlineData("rotate.interval.ms=600000")]
    [InlineData("partitioner.class=HourlyPartitioner")]
    public async Task A_cut_by_the_clock_is_repeated_after_a_crash_before_the_commit(string rotation)
    {
        await using SinkTaskDriver sink = await Sink(rotation).Started();
        await sink.PutAsync(OrdersFrom(0, 10));
        clock.Advance(TimeSpan.FromMinutes(10));
        await sink.PutAsync([]);
        Commits[Orders] = Commits[Orders] with { Offset = 0 };
        clock.Advance(TimeSpan.FromHours(5));

        await sink.StartAsync();
        await sink.PutAsync(OrdersFrom(0, 5));
        clock.Advance(TimeSpan.FromHours(1));
        await sink.PutAsync(OrdersFrom(5, 105));

        await AssertEachOnceAsync(110);
    }

    [Theory]
    [InlineData("JsonFormat")]
    [InlineData("AvroFormat")]
    [InlineData("ParquetFormat")]
    public async Task A_rewind_that_makes_the_same_files_passes_them(string format)
    {
        await using SinkTaskDriver sink = await Sink($"format.class={format}").Started();
        await sink.PutAsync(OrdersFrom(0, 200));
        Commits[Orders] = new(100, Note: null);

        await sink.StartAsync();
        await sink.PutAsync(OrdersFrom(100, 200));

        using IObjectStore store = Open();
        Assert.Equal(3, await store.ListAsync($"{Folder}/", default).CountAsync());
        Assert.Equal(300, Commits[Orders].Offset);
    }

    [Fact]
    public Task A_rewind_into_an_earlier_file_waits() => AssertRewindWaitsAsync(50);

    [Fact]
    public Task A_rewind_into_the_last_file_waits() => AssertRewindWaitsAsync(150);

    [Fact]
    public async Task A_cut_whose_records_were_compacted_since_makes_no_second_file()
    {
        await using SinkTaskDriver sink = await Sink().Started();
        await sink.PutAsync(OrdersFrom(0, 200));
        Commits[Orders] = Commits[Orders] with { Offset = 100 };

        await sink.StartAsync();
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(101, 199)));
        await sink.StartAsync();
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(101, 199)));

        Assert.Contains("already reach offset 199", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(200);
    }

    protected static SinkRecord[] OrdersFrom(int first, int count, string item = "x") =>
        [.. Enumerable.Range(first, count).Select(id => OrderAt(id, id, item))];

    protected abstract IObjectStore Open();

    protected SinkTaskDriver Sink(params string[] settings) =>
        new(
            new ConnectPlugins().AddSinks(Provider),
            Config([.. Destination, $"topics.dir={Folder}", "format.class=JsonFormat", "flush.size=100", .. settings])
        )
        {
            Time = clock,
            Commits = Commits,
        };

    protected async Task AssertRewindWaitsAsync(int offset)
    {
        await using SinkTaskDriver sink = await Sink().Started();
        await sink.PutAsync(OrdersFrom(0, 200));
        Commits[Orders] = new(offset, Note: null);

        await sink.StartAsync();
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(offset, 100)));
        Commits[Orders] = new(200, Note: null);
        await sink.StartAsync();
        await sink.PutAsync(OrdersFrom(200, 100));

        Assert.Contains("set the offset back", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(300);
    }

    protected async Task AssertEachOnceAsync(int count)
    {
        using IObjectStore store = Open();
        List<JsonNode> rows = [];
        await foreach (ObjectInfo file in store.ListAsync($"{Folder}/", default))
        {
            string text = Encoding.UTF8.GetString((await store.GetAsync(file.Key, int.MaxValue, default))!);
            rows.AddRange(text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!));
        }
        Assert.Equal(Enumerable.Range(0, count), rows.Select(static row => (int)row["id"]!).Order());
        Assert.All(rows, static row => Assert.Equal("x", (string?)row["item"]));
    }
}

public sealed class FolderArchiveTests : ArchiveContract, IDisposable
{
    private readonly FolderAsBucket bucket = new();

    protected override string[] Destination => ["connector.class=S3Sink", "s3.bucket.name=b"];

    protected override IStoreProvider Provider => bucket;

    public void Dispose() => bucket.Dispose();

    protected override IObjectStore Open() =>
        new DirectoryObjectStore(bucket.Root, new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }));
}

public abstract class StoreFixture(StoreServerKind kind) : IAsyncLifetime
{
    private StoreServer? server;

    /// <summary>Gets the server, or skips the test.</summary>
    public StoreServer Server
    {
        get
        {
            Assert.SkipWhen(server is null, $"{StoreServer.Absence(kind)}");
            return server!;
        }
    }

    public async ValueTask InitializeAsync() =>
        server = StoreServer.Absence(kind) is null ? await StoreServer.StartAsync(kind, default) : null;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return server?.DisposeAsync() ?? default;
    }
}

public sealed class MinioFixture() : StoreFixture(StoreServerKind.Minio);

public sealed class HdfsFixture() : StoreFixture(StoreServerKind.Hdfs);

[Trait("category", "full")]
public sealed class MinioArchiveTests(MinioFixture minio) : ArchiveContract, IClassFixture<MinioFixture>
{
    protected override string[] Destination => RealStoreTests.S3(minio.Server);

    [Fact]
    public async Task A_policy_for_the_folder_of_topics_suffices_with_encryption_and_a_canned_ACL()
    {
        using AmazonS3Client s3 = new(
            StoreServer.AccessKey,
            StoreServer.SecretKey,
            new AmazonS3Config
            {
                ServiceURL = minio.Server.Endpoint,
                ForcePathStyle = true,
                AuthenticationRegion = "us-east-1",
            }
        );
        await s3.PutBucketPolicyAsync(
            "moldau",
            $$"""
            {"Version":"2012-10-17","Statement":[
              {"Effect":"Allow","Principal":"*","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"arn:aws:s3:::moldau/{{Folder}}/*"}]}
            """
        );
        await using SinkTaskDriver sink = await Sink(
                "aws.access.key.id=",
                "aws.secret.access.key=",
                "s3.credentials.provider.class=software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider",
                "s3.ssea.name=AES256",
                "s3.acl.canned=private"
            )
            .Started();

        await sink.PutAsync(OrdersFrom(0, 100));
        // After a rewind the sink has to list the folder, which this policy denies.
        sink.Commits[Orders] = new(50, Note: null);
        await sink.StartAsync();
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(50, 100)));

        Assert.Contains("Allow it to list", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(100);
    }

    [Fact]
    public async Task A_rewind_into_the_last_file_of_another_writer_waits()
    {
        using IObjectStore store = Open();
        string lines = string.Concat(Enumerable.Range(0, 100).Select(static id => $"{{\"id\":{id},\"item\":\"x\"}}\n"));
        await store.PutAsync($"{Folder}/orders/partition=0/orders+0+0000000000.json", Encoding.UTF8.GetBytes(lines), default);
        Commits[Orders] = new(99, Note: null);
        await using SinkTaskDriver sink = await Sink().Started();

        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(99, 100)));
        Commits[Orders] = new(100, Note: null);
        await sink.StartAsync();
        await sink.PutAsync(OrdersFrom(100, 100));

        await AssertEachOnceAsync(200);
    }

    protected override IObjectStore Open() => RealStoreTests.Open(minio.Server);
}

[Trait("category", "long")]
public sealed class HdfsArchiveTests(HdfsFixture hdfs) : ArchiveContract, IClassFixture<HdfsFixture>
{
    protected override string[] Destination =>
        ["connector.class=io.confluent.connect.hdfs3.Hdfs3SinkConnector", $"hdfs.url=webhdfs://127.0.0.1:{hdfs.Server.Port + 1}/tmp"];

    protected override IObjectStore Open() => RealStoreTests.Open(hdfs.Server);
}

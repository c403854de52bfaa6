using System.IO.Compression;
using System.Text.Json.Nodes;
using Avro.File;
using Avro.Generic;
using Microsoft.Extensions.Time.Testing;
using Moldau.Connect.Sinks.Storage;

namespace Moldau.Connect.Sinks.Tests;

public sealed class StorageSinkTests : IDisposable
{
    private const string ByItem = "partitioner.class=io.confluent.connect.storage.partitioner.FieldPartitioner";

    private static readonly string[] Json =
    [
        "connector.class=S3Sink",
        "s3.bucket.name=b",
        "format.class=io.confluent.connect.s3.format.json.JsonFormat",
    ];

    private readonly FolderAsBucket bucket = new();
    private readonly FakeTimeProvider clock = new(new(2024, 12, 30, 23, 50, 0, default));

    public void Dispose() => bucket.Dispose();

    [Fact]
    public async Task Only_offsets_of_written_files_are_committed()
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2").Started();

        await sink.PutAsync([OrderAt(5, 1, "a"), OrderAt(6, 2, null), OrderAt(9, 3, "c")]);

        Assert.Equal(["topics/orders/partition=0/orders+0+0000000005.json"], bucket.Keys);
        Assert.Equal("{\"id\":1,\"item\":\"a\"}\n{\"id\":2,\"item\":null}\n", File.ReadAllText(bucket.PathOf(bucket.Keys[0])));
        Assert.Equal(9, sink.Offsets[Orders]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Files_hold_each_record_once_after_crashes_that_lose_commits(int seed)
    {
        Random random = new(seed);
        SinkRecord[] records =
        [
            .. Enumerable
                .Range(0, 300)
                .Select(id =>
                    Record(
                        id,
                        random.Next(30) == 0 ? null
                            : random.Next(20) == 0 ? new Struct(OrderWithPrice, [id, "x", 1L])
                            : new Struct(Order, [id, $"item{random.Next(3)}"]),
                        id
                    )
                ),
        ];
        await using SinkTaskDriver sink = await Sink(
                "flush.size=17",
                "rotate.interval.ms=11",
                "timestamp.extractor=Record",
                "schema.compatibility=BACKWARD",
                ByItem,
                "partition.field.name=item",
                "errors.tolerance=all"
            )
            .Started();
        List<long> commits = [0];

        for (long next = 0; next < records.Length; )
        {
            SinkRecord[] batch = [.. records.Skip((int)next).Take(random.Next(1, 40))];
            await sink.PutAsync(batch);
            await sink.CommitAsync();
            commits.Add(sink.Offsets[Orders]);
            next += batch.Length;
            if (random.Next(4) == 0 && next < records.Length)
            {
                await sink.StartAsync();
                next = commits[^Math.Min(commits.Count, random.Next(1, 3))];
                sink.Commits[Orders] = sink.Commits[Orders] with { Offset = next, Note = null };
            }
        }

        Assert.InRange(commits[^1], 280, 300);
        Assert.Equal(
            records.Where(record => record.Value is not null && record.Offset < commits[^1]).Select(static record => (int)record.Offset),
            bucket
                .Keys.SelectMany(key => File.ReadAllLines(bucket.PathOf(key)))
                .Select(static line => (int)JsonNode.Parse(line)!["id"]!)
                .Order()
        );
    }

    [Theory]
    [InlineData("../../etc", "item=..%2F..%2Fetc")]
    [InlineData("a=b:c\\%\n", "item=a%3Db%3Ac%5C%25%0A")]
    [InlineData("", "item=__HIVE_DEFAULT_PARTITION__")]
    [InlineData(null, "item=null")]
    public async Task A_field_cannot_lead_a_file_out_of_its_folder(string? item, string folder)
    {
        await using SinkTaskDriver sink = await Sink("flush.size=1", ByItem, "partition.field.name=item").Started();

        await sink.PutAsync([OrderAt(0, 1, item) with { Topic = ".." }]);

        Assert.Equal([$"topics/%2E%2E/{folder}/orders+0+0000000000.json"], bucket.Keys);
    }

    [Fact]
    public async Task A_name_that_no_store_takes_is_a_fault_of_its_record()
    {
        await using SinkTaskDriver sink = await Sink("flush.size=1", ByItem, "partition.field.name=item", "errors.tolerance=all").Started();

        await sink.PutAsync([OrderAt(0, 1, new string('x', 300)), OrderAt(1, 2, "\u0085"), OrderAt(2, 3, "ok")]);

        Assert.Equal([0, 1], sink.DeadLetters.Select(static letter => letter.Record.Offset));
        Assert.Single(bucket.Keys);
    }

    [Theory]
    [InlineData("Date", 19_756, "2024/month=02/day=03")]
    [InlineData("Timestamp", 1_706_933_106_789, "2024/month=02/day=03")]
    [InlineData("MicroTimestamp", 1_706_933_106_789_000, "2024/month=02/day=03")]
    [InlineData("NanoTimestamp", -1L, "1969/month=12/day=31")]
    public async Task The_times_of_Debezium_choose_a_folder_in_their_own_unit(string type, object time, string day)
    {
        Schema field = (time is int ? Schema.Int32 : Schema.Int64) with { Name = $"io.debezium.time.{type}" };
        await using SinkTaskDriver sink = await Sink(
                "flush.size=1",
                "partitioner.class=DailyPartitioner",
                "timestamp.extractor=RecordField"
            )
            .Started();

        await sink.PutAsync([Record(0, new Struct(Schema.Struct(("timestamp", field)), [time]), key: 1)]);

        Assert.Equal([$"topics/orders/year={day}/orders+0+0000000000.json"], bucket.Keys);
    }

    [Fact]
    public async Task Folders_and_the_schedule_follow_the_time_zone_and_YYYY_is_the_calendar_year()
    {
        await using SinkTaskDriver sink = await Sink(
                "partitioner.class=TimeBasedPartitioner",
                "path.format='day'=YYYY-MM-dd/HH",
                "partition.duration.ms=21600000",
                "timezone=Asia/Kolkata",
                "rotate.schedule.interval.ms=3600000"
            )
            .Started();
        await sink.PutAsync([OrderAt(0, 1, "a")]);

        clock.Advance(TimeSpan.FromMinutes(39));
        await sink.PutAsync([]);
        Assert.Empty(bucket.Keys);
        clock.Advance(TimeSpan.FromMinutes(1));
        await sink.PutAsync([]);

        Assert.Equal(["topics/orders/day=2024-12-31/00/orders+0+0000000000.json"], bucket.Keys);
        Assert.Equal(1, sink.Offsets[Orders]);
    }

    [Fact]
    public async Task A_store_that_fails_makes_no_dead_letters_and_commits_nothing()
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2", "errors.tolerance=all").Started();
        await sink.PutAsync([OrderAt(0, 1, "a")]);
        await File.WriteAllTextAsync(bucket.PathOf("topics"), "no folder");

        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(1, 2, "b")]));
        await sink.CommitAsync();

        Assert.Empty(sink.DeadLetters);
        Assert.Equal(0, sink.Offsets.GetValueOrDefault(Orders));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task Open_files_beyond_the_memory_limit_are_spooled_and_not_written_early()
    {
        const int Count = 1600;
        Schema schema = Schema.Struct(("id", Schema.Int32), ("item", Schema.String), ("filler", Schema.String));
        string filler = new('x', 100_000);
        await using SinkTaskDriver sink = await Sink($"flush.size={Count}", "s3.compression.type=gzip", ByItem, "partition.field.name=item")
            .Started();

        await sink.PutAsync([
            .. Enumerable
                .Range(0, Count)
                .Select(id => Record(id, new Struct(schema, [id, id % 2 == 0 ? "even" : $"odd{id % 40}", filler]))),
        ]);

        Assert.Equal(21, bucket.Keys.Length);
        Assert.Equal(Enumerable.Range(0, Count), bucket.Keys.SelectMany(Ids).Order());

        IEnumerable<int> Ids(string key)
        {
            using StreamReader lines = new(new GZipStream(File.OpenRead(bucket.PathOf(key)), CompressionMode.Decompress));
            while (lines.ReadLine() is { } line)
                yield return (int)JsonNode.Parse(line)!["id"]!;
        }
    }

    [Fact]
    public async Task Open_files_are_bounded_for_all_partitions_together_and_end_as_if_each_partition_were_alone()
    {
        Random random = new(1);
        SinkRecord[] records =
        [
            .. from id in Enumerable.Range(0, 60)
            let partition = id % 3
            select new SinkRecord(new("orders", partition), id / 3)
            {
                ValueSchema = Order,
                Value = new Struct(Order, [id, $"ítem{random.Next(2 + (2 * partition))}"]),
            },
        ];
        using FolderAsBucket alone = new();

        await WriteAsync(bucket, records);
        await WriteAsync(alone, [.. records.OrderBy(static record => record.Origin.Partition)]);

        Assert.Equal(Content(alone), Content(bucket));
        Assert.Equal(Enumerable.Range(0, 60), Content(bucket).Select(static row => (int)JsonNode.Parse(row.Line)!["id"]!).Order());
        Assert.All(Content(bucket), static row => Assert.Equal($"item={JsonNode.Parse(row.Line)!["item"]}", row.Key.Split('/')[2]));

        static (string Key, string Line)[] Content(FolderAsBucket files) =>
            [.. from key in files.Keys from line in File.ReadAllLines(files.PathOf(key)) select (key, line)];

        static async Task WriteAsync(FolderAsBucket target, SinkRecord[] records)
        {
            await using SinkTaskDriver sink = await new SinkTaskDriver(
                new ConnectPlugins().AddConnector("S3Sink", () => new S3SinkConnector([target]) { OpenFilesMax = 3 }),
                Config([.. Json, "flush.size=10", ByItem, "partition.field.name=item"])
            ).Started();
            foreach (SinkRecord record in records)
            {
                await sink.PutAsync([record]);
                Assert.InRange(sink.Gauges["open_files"], 0, 3);
            }
        }
    }

    [Fact]
    public async Task JSON_has_every_type()
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2", "json.decimal.format=NUMERIC").Started();

        await sink.PutAsync(FullAndEmpty);

        string[] expected =
        [
            """{"id":1,"i8":-8,"i16":300,"i64":-9223372036854775808,"f32":1.5,"f64":1e-7,"flag":true,"text":"Grüße 😀 \"x\" \\","raw":"AP8=","amount":-12345678901234567890.25,"day":19756,"clock":3723004,"moment":1706933106789,"words":["a,b",null,"NULL"],"counts":{"k":7},"points":[{"x":1,"tags":["p",null]},{"x":2,"tags":[]}],"status":"paid"}""",
            """{"id":2,"i8":null,"i16":null,"i64":null,"f32":null,"f64":null,"flag":null,"text":null,"raw":null,"amount":null,"day":null,"clock":null,"moment":null,"words":null,"counts":null,"points":null,"status":null}""",
        ];
        Assert.Equal(expected, File.ReadAllLines(bucket.PathOf(Assert.Single(bucket.Keys))), IsSameJson);
    }

    [Fact]
    public async Task Bytes_are_written_unchanged_with_their_separator()
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2", "format.class=ByteArrayFormat", "format.bytearray.separator=|")
            .Started();

        await sink.PutAsync([Record(0, null) with { Value = new byte[] { 0, 255 } }, Record(1, null) with { Value = new byte[] { 10 } }]);

        Assert.Equal([0, 255, 124, 10, 124], File.ReadAllBytes(bucket.PathOf("topics/orders/partition=0/orders+0+0000000000.bin")));
    }

    [Theory]
    [InlineData("null")]
    [InlineData("deflate")]
    public async Task Apache_Avro_reads_every_type(string codec)
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2", "format.class=AvroFormat", $"avro.codec={codec}").Started();

        await sink.PutAsync(FullAndEmpty);

        using IFileReader<GenericRecord> file = DataFileReader<GenericRecord>.OpenReader(bucket.PathOf(Assert.Single(bucket.Keys)));
        GenericRecord[] rows = [.. file.NextEntries];
        Assert.Equal(new global::Avro.AvroDecimal(System.Numerics.BigInteger.Parse("-1234567890123456789025", null), 2), rows[0]["amount"]);
        Assert.Equal(new DateTime(2024, 2, 3, 4, 5, 6, 789), rows[0]["moment"]);
        Assert.Equal(new object?[] { "a,b", null, "NULL" }, rows[0]["words"]);
        Assert.Equal((null, null), (rows[1]["points"], rows[1]["status"]));
    }

    [Theory]
    [InlineData("snappy", ".snappy.parquet")]
    [InlineData("gzip", ".gz.parquet")]
    [InlineData("zstd", ".zstd.parquet")]
    [InlineData("none", "0.parquet")]
    public async Task A_change_of_the_schema_begins_a_new_Parquet_file(string codec, string ending)
    {
        await using SinkTaskDriver sink = await Sink("flush.size=2", "format.class=ParquetFormat", $"parquet.codec={codec}").Started();

        await sink.PutAsync([
            OrderAt(0, 1, "a"),
            Record(10, new Struct(OrderWithPrice, [2, null, 5L])),
            Record(11, new Struct(OrderWithPrice, [3, "c", null])),
        ]);

        Assert.Equal(2, bucket.Keys.Count(key => key.EndsWith(ending, StringComparison.Ordinal)));
        await using FileStream file = File.OpenRead(bucket.PathOf(bucket.Keys[1]));
        IList<Dictionary<string, object>> rows = (await Parquet.Serialization.ParquetSerializer.DeserializeUntypedAsync(file)).Data;
        Assert.Equal(
            ["2,,5", "3,c,"],
            rows.Select(static row => $"{row["id"]},{row.GetValueOrDefault("item")},{row.GetValueOrDefault("price")}")
        );
    }

    [Theory]
    [InlineData("no field 'Item'", ByItem, "partition.field.name=Item")]
    [InlineData("no field 'at'", "partitioner.class=DailyPartitioner", "timestamp.extractor=RecordField", "timestamp.field=at")]
    [InlineData("no field 'ID'", "transforms=x", "transforms.x.type=ExtractField$Value", "transforms.x.field=ID")]
    [InlineData("no field 'ID'", "transforms=x", "transforms.x.type=ValueToKey", "transforms.x.fields=ID")]
    [InlineData("expected a struct", "transforms=x", "transforms.x.type=ReplaceField$Key", "transforms.x.exclude=a")]
    [InlineData("needs bytes", "format.class=ByteArrayFormat")]
    public async Task A_configuration_that_fits_no_record_of_a_schema_skips_none(string cause, params string[] settings)
    {
        await using SinkTaskDriver sink = await Sink(["errors.tolerance=all", .. settings]).Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([OrderAt(0, 1, "a")]));

        Assert.Contains(cause, wait.Message, StringComparison.Ordinal);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task The_records_before_a_stray_one_are_written_so_that_it_alone_can_be_skipped()
    {
        await using SinkTaskDriver sink = await Sink("format.class=ParquetFormat").Started();
        await sink.PutAsync([OrderAt(0, 1, "a")]);

        await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([OrderAt(1, 2, "b"), Record(2, null) with { Value = "text" }]));

        Assert.Single(bucket.Keys);
        Assert.Equal(2, sink.Offsets[Orders]);
    }

    [Fact]
    public async Task Keys_headers_and_tombstones_get_files_of_their_own()
    {
        await using SinkTaskDriver sink = await Sink(
                "flush.size=3",
                "store.kafka.keys=true",
                "keys.format.class=JsonFormat",
                "store.kafka.headers=true",
                "headers.format.class=JsonFormat",
                "behavior.on.null.values=write"
            )
            .Started();

        await sink.PutAsync([
            Record(0, null, key: 9),
            OrderAt(1, 1, "a") with
            {
                Headers = [new("n", Schema.Int32, 7)],
            },
            OrderAt(2, 2, "b"),
        ]);

        Assert.Equal(
            [
                """partition=0/orders+0+0000000001.headers.json [{"key":"n","value":"7"}] []""",
                """partition=0/orders+0+0000000001.json {"id":1,"item":"a"} {"id":2,"item":"b"}""",
                "partition=0/orders+0+0000000001.keys.json 1 2",
                "tombstone/orders+0+0000000000.headers.json []",
                "tombstone/orders+0+0000000000.keys.json 9",
            ],
            bucket.Keys.Select(key => string.Join(' ', [key["topics/orders/".Length..], .. File.ReadAllLines(bucket.PathOf(key))]))
        );
    }

    [Fact]
    public async Task Keys_and_headers_are_read_back_from_Avro_and_Parquet()
    {
        await using SinkTaskDriver sink = await Sink(
                "flush.size=1",
                "store.kafka.keys=true",
                "keys.format.class=ParquetFormat",
                "store.kafka.headers=true"
            )
            .Started();

        await sink.PutAsync([OrderAt(0, 5, "a") with { Headers = [new("n", null, null)] }]);

        using IFileReader<object[]> headers = DataFileReader<object[]>.OpenReader(bucket.PathOf(bucket.Keys[0]));
        await using FileStream keys = File.OpenRead(bucket.PathOf(bucket.Keys[2]));
        Assert.Equal("n", ((GenericRecord)Assert.Single(headers.Next()))["key"]);
        Assert.Equal(5, (await Parquet.Serialization.ParquetSerializer.DeserializeUntypedAsync(keys)).Data[0]["key"]);
    }

    [Theory]
    [InlineData("com.amazonaws.auth.EnvironmentVariableCredentialsProvider", true)]
    [InlineData("com.amazonaws.auth.WebIdentityTokenCredentialsProvider", true)]
    [InlineData("com.amazonaws.auth.EC2ContainerCredentialsProviderWrapper", true)]
    [InlineData("com.amazonaws.auth.profile.ProfileCredentialsProvider", true)]
    [InlineData("software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider", true)]
    [InlineData("com.amazonaws.auth.InstanceProfileCredentialsProvider", true)]
    [InlineData("com.amazonaws.auth.ContainerCredentialsProvider", true)]
    [InlineData("com.example.VaultProvider", false)]
    public async Task The_standard_providers_of_credentials_are_accepted(string provider, bool isAccepted)
    {
        await using SinkTaskDriver sink = Sink($"s3.credentials.provider.class={provider}");

        Assert.Equal(isAccepted, await sink.ValidateAsync() is []);
    }

    private SinkTaskDriver Sink(params string[] settings) =>
        new(new ConnectPlugins().AddSinks(bucket), Config([.. Json, "flush.size=100", .. settings])) { Time = clock };
}

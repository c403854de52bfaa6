using System.Diagnostics;
using Moldau.ObjectStores;
using Moldau.ObjectStores.S3;
using Moldau.Processes;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Writes files to MinIO and HDFS, and lets pyarrow and Spark read them.</summary>
public sealed class RealStoreTests
{
    private const string Daily = "partitioner.class=io.confluent.connect.storage.partitioner.DailyPartitioner";

    [Fact]
    [Trait("category", "full")]
    public async Task MinIO_gets_the_object_names_of_Confluent_and_a_wrong_key_is_a_passing_failure()
    {
        Assert.SkipWhen(StoreServer.Absence(StoreServerKind.Minio) is not null, $"{StoreServer.Absence(StoreServerKind.Minio)}");
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, default);
        await using SinkTaskDriver refused = await Sink([.. S3(minio), "aws.secret.access.key=wrong-secret"]).Started();
        await using SinkTaskDriver sink = await Sink(S3(minio)).Started();

        await Assert.ThrowsAsync<RetriableException>(() => refused.PutAsync(FullAndEmpty));
        await sink.PutAsync(FullAndEmpty);

        using IObjectStore store = Open(minio);
        Assert.Equal(
            ["topics/orders/year=2024/month=02/day=03/orders+0+0000000000.snappy.parquet"],
            await store.ListAsync("topics/", default).Select(static found => found.Key).ToListAsync()
        );
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Pyarrow_reads_every_type()
    {
        Assert.SkipWhen(LakePeer.PythonAbsence is not null, $"{LakePeer.PythonAbsence}");
        using FolderAsBucket bucket = new();
        await using SinkTaskDriver sink = await Sink(["connector.class=S3Sink", "s3.bucket.name=b"], bucket).Started();

        await sink.PutAsync(FullAndEmpty);

        const string Script =
            "import json, sys, pyarrow.parquet as p\nfor row in p.ParquetFile(sys.argv[1]).read().to_pylist(): print(json.dumps(list(row.values()), default=str, ensure_ascii=False))";
        Assert.Equal(
            [
                """[1, -8, 300, -9223372036854775808, 1.5, 1e-07, true, "Grüße 😀 \"x\" \\", "b'\\x00\\xff'", "-12345678901234567890.25", "2024-02-03", 3723004, "2024-02-03 04:05:06.789000+00:00", ["a,b", null, "NULL"], [["k", 7]], [{"x": 1, "tags": ["p", null]}, {"x": 2, "tags": []}], "paid"]""",
                """[2, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null]""",
            ],
            (await ChildProcess.RunAsync(LakePeer.Python, ["-X", "utf8", "-c", Script, bucket.PathOf(bucket.Keys[0])])).Succeeded().Lines
        );
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Spark_reads_every_type_and_an_added_field_from_Parquet_and_Avro_in_S3()
    {
        string? absence = StoreServer.Absence(StoreServerKind.Minio) ?? LakePeer.SparkAbsence;
        Assert.SkipWhen(absence is not null, $"{absence}");
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, default);
        // Without a precision, Avro's decimals get 64 digits, which Spark refuses.
        Schema schema = Schema.Struct(
            Everything.Fields.Select(static field =>
                (field.Name, field.Name == "amount" ? field.Schema.WithParameter("connect.decimal.precision", "30") : field.Schema)
            )
        );
        foreach (string format in (string[])["Parquet", "Avro"])
        {
            string[] settings =
            [
                $"format.class={format}Format",
                "avro.codec=snappy",
                $"topics.dir={format}",
                "partitioner.class=DefaultPartitioner",
            ];
            await using SinkTaskDriver sink = await Sink([.. S3(minio), .. settings]).Started();
            await sink.PutAsync([Record(0, new Struct(Schema.Struct(("id", Schema.Int32)), [0])), .. FullAndEmpty.Select(Later)]);
        }

        // Spark merges the schemas of Parquet files only.
        string[] rows = await SparkAsync(
            """
            CREATE TEMPORARY VIEW p USING parquet OPTIONS (path 's3a://moldau/Parquet/orders', mergeSchema true);
            CREATE TEMPORARY VIEW a USING avro OPTIONS (path 's3a://moldau/Avro/orders', pathGlobFilter '*1.avro');
            CREATE TEMPORARY VIEW b USING avro OPTIONS (path 's3a://moldau/Avro/orders', pathGlobFilter '*0.avro');
            SELECT to_json(struct(*)) FROM p ORDER BY id;
            SELECT to_json(struct(*)) FROM b;
            SELECT to_json(struct(*)) FROM a ORDER BY id
            """,
            $"spark.hadoop.fs.s3a.endpoint={minio.Endpoint}"
        );

        string[] expected =
        [
            """{"id":0,"partition":0}""",
            """{"id":1,"i8":-8,"i16":300,"i64":-9223372036854775808,"f32":1.5,"f64":1.0E-7,"flag":true,"text":"Grüße 😀 \"x\" \\","raw":"AP8=","amount":-12345678901234567890.25,"day":"2024-02-03","clock":3723004,"moment":"2024-02-03T04:05:06.789Z","words":["a,b",null,"NULL"],"counts":{"k":7},"points":[{"x":1,"tags":["p",null]},{"x":2,"tags":[]}],"status":"paid","partition":0}""",
            """{"id":2,"partition":0}""",
        ];
        Assert.Equal([.. expected, .. expected], rows, IsSameJson);

        SinkRecord Later(SinkRecord record) => Record(record.Offset + 1, new Struct(schema, [.. ((Struct)record.Value!).Values]));
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Spark_reads_daily_folders_in_HDFS_as_a_partitioned_table_during_an_upload()
    {
        string? absence = StoreServer.Absence(StoreServerKind.Hdfs) ?? LakePeer.SparkAbsence;
        Assert.SkipWhen(absence is not null, $"{absence}");
        await using StoreServer hdfs = await StoreServer.StartAsync(StoreServerKind.Hdfs, default);
        await using SinkTaskDriver sink = await Sink([
                "connector.class=HdfsSink",
                $"hdfs.url=webhdfs://127.0.0.1:{hdfs.Port + 1}",
                "topics.dir=/tmp/lake",
            ])
            .Started();
        SinkRecord[] records = [FullAndEmpty[0], FullAndEmpty[1] with { TimestampMs = 0 }];

        await sink.PutAsync(records);
        await sink.StartAsync();
        await sink.PutAsync(records);
        using IObjectStore store = Open(hdfs);
        await using IObjectUpload unfinished = store.BeginUpload("lake/orders/year=2024/month=02/day=03/orders+0+2+3.snappy.parquet");
        await unfinished.WriteAsync(new byte[20 << 20], default);

        string[] rows = await SparkAsync(
            $"SELECT id, year, amount, points[0].tags[0], counts['k'], substring_index(input_file_name(), '/', -1) FROM parquet.`hdfs://127.0.0.1:{hdfs.Port}/tmp/lake/orders` ORDER BY id"
        );

        Assert.Equal(
            [
                "1\t2024\t-12345678901234567890.25\tp\t7\torders+0+0000000000+0000000000.snappy.parquet",
                "2\t1970\tNULL\tNULL\tNULL\torders+0+0000000001+0000000001.snappy.parquet",
            ],
            rows
        );
    }

    internal static IObjectStore Open(StoreServer server, string? place = null) =>
        StoreSettings
            .Parse(server.UrlOf(place: place), server.Keys)!
            .Open(new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }), [new S3StoreProvider()]);

    private static async Task<string[]> SparkAsync(string statements, params string[] settings)
    {
        string[] options = [.. settings.SelectMany(static setting => new[] { "--conf", setting })];
        ProcessStartInfo spark = LakePeer.DescribeSpark("spark-sql", [.. options, "-S", "-e", statements]);
        return (await ChildProcess.RunAsync(spark, timeout: TimeSpan.FromMinutes(10))).Succeeded().Lines;
    }

    internal static string[] S3(StoreServer minio) =>
        [
            "connector.class=S3Sink",
            "s3.bucket.name=moldau",
            "s3.region=us-east-1",
            $"store.url={minio.Endpoint}",
            $"aws.access.key.id={StoreServer.AccessKey}",
            $"aws.secret.access.key={StoreServer.SecretKey}",
        ];

    private static SinkTaskDriver Sink(string[] settings, IStoreProvider? store = null) =>
        new(
            new ConnectPlugins().AddSinks(store ?? new S3StoreProvider()),
            Config(["format.class=ParquetFormat", "flush.size=2", Daily, "timestamp.extractor=Record", .. settings])
        );
}

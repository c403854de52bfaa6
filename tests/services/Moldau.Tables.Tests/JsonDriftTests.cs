using System.Buffers.Binary;
using Moldau.Client.Producing;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests tables of JSON without a schema whose records differ from the sample.</summary>
public sealed class JsonDriftTests
{
    private const string Rescued = "_kafka_rescued";

    [Fact]
    public Task The_first_real_value_decides_the_type_of_a_column() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1,'coupon':null,'tags':[]}");
            await scene.WriteAsync("{'n':2,'coupon':'SPRING','tags':['gift']}");
            Assert.Equal("n: long, coupon: string, tags: list<string>", await scene.ColumnsAsync());
            Assert.Equal(["{'n':1}", "{'n':2,'coupon':'SPRING','tags':['gift']}"], await scene.ValuesAsync());
            Assert.Equal(["'{`/tags`:[]}'", "null"], await scene.ColumnAsync(Rescued));
        });

    [Fact]
    public Task New_fields_get_columns_and_values_of_another_type_are_rescued() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1,'to':{'city':'a'}}");
            TableStatus status = await scene.WriteAsync("{'N':4,'to':{'zip':5}}", "{'n':'six','to':{'city':[7]}}");
            Assert.Equal(["{'n':1,'to':{'city':'a'}}", "{'to':{'zip':5},'N_2':4}", "{'to':{'city':'[7]'}}"], await scene.ValuesAsync());
            Assert.Equal(["null", "null", "'{`/n`:`six`,`/to/city`:[7]}'"], await scene.ColumnAsync(Rescued));
            Assert.Equal((0, 1), (status.ErrorRows, status.RescuedRows));
        });

    [Theory]
    [InlineData("'legacy'", "7", "'legacy'", "'7'")]
    [InlineData("true", "'no'", "'true'", "'no'")]
    [InlineData("{'n':1}", "'cus_1'", "'{`n`:1}'", "'cus_1'")]
    [InlineData("1.5", "1e999", "'1.5'", "'1e999'")]
    public Task A_column_holds_all_sampled_values(string first, string other, params string[] values) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync($"{{'id':{first}}}", $"{{'id':{other}}}");
            TableStatus status = await scene.WriteAsync($"{{'id':{other}}}");
            Assert.Equal(values.Append(values[1]), await scene.ColumnAsync("id"));
            Assert.Equal(0, status.RescuedRows);
        });

    [Fact]
    public Task A_guessed_date_becomes_text() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'version':'2024-06-20','all':['0001-01-01',null]}");
            Assert.Equal("version: date, all: list<date>", await scene.ColumnsAsync());
            TableStatus status = await scene.WriteAsync("{'version':'2024-09-30.acacia','all':['n/a']}");
            Assert.Equal(
                ["{'version':'2024-06-20','all':['0001-01-01',null]}", "{'version':'2024-09-30.acacia','all':['n/a']}"],
                await scene.ValuesAsync()
            );
            Assert.Equal(0, status.RescuedRows);
        });

    [Fact]
    public Task The_status_names_the_fields_that_queries_miss() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1,'metadata':{},'tags':[],'items':[{'count':1}],'at':'2026-01-05T08:00:00.000000789Z'}");
            await scene.WriteAsync("{'n':'many','items':[{'count':'a'},{'count':'b'}]}", "{'n':{},'metadata':{'a':null}}");
            TableStatus status = await scene.WriteAsync("{'items':[{'count':'c'}]}");
            Assert.Equal(2, status.RescuedRows);
            Assert.Equal([new("/items/*/count", 3), new("/n", 1)], status.RescuedFields);
        });

    [Fact]
    public Task Fields_beyond_the_limit_are_rescued() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'f0':0}");
            await scene.WriteAsync(
                $"{{{string.Join(',', Enumerable.Range(0, JsonInference.FieldsMax + 1).Select(static n => $"'f{n}':{n}"))}}}"
            );
            Assert.Equal(["null", "999"], await scene.ColumnAsync("f999"));
            Assert.Equal(["null", "'{`/f1000`:1000}'"], await scene.ColumnAsync(Rescued));
        });

    [Fact]
    public Task An_id_beyond_64_bits_leaves_all_ids_exact() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'id':1234567890123456789}", "{'id':18446744073709551615}");
            Assert.Equal("id: decimal(38, 0)", await scene.ColumnsAsync());
            Assert.Equal(["'1234567890123456789'", "'18446744073709551615'"], await scene.ColumnAsync("id"));
        });

    [Theory]
    [InlineData("7", "double", "'7'", "'1.5'")]
    [InlineData("9007199254740993", "decimal(38, 18)", "'9007199254740993.000000000000000000'", "'1.500000000000000000'")]
    public Task A_fraction_after_whole_numbers_widens_their_column(string first, string type, params string[] values) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync($"{{'total':{first}}}");
            await scene.WriteAsync("{'total':1.5}");
            Assert.Equal($"total: {type}", await scene.ColumnsAsync());
            Assert.Equal(values, await scene.ColumnAsync("total"));
        });

    [Fact]
    public Task A_fraction_is_rescued_if_the_table_is_too_large_to_rewrite() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { RewriteBytesMax = 1 };
            await scene.BeginAsync("{'total':7}");
            await scene.WriteAsync("{'total':1.5}");
            Assert.Equal(["7", "null"], await scene.ColumnAsync("total"));
            Assert.Equal(["null", "'{`/total`:1.5}'"], await scene.ColumnAsync(Rescued));
        });

    [Fact]
    public Task Files_that_a_rollback_brings_back_are_widened_again() =>
        RunAsync(async scene =>
        {
            SimulatedService worker = await scene.BeginAsync("{'total':7}");
            long before = (await scene.OpenAsync()).Metadata.Current!.Id;
            await scene.WriteAsync("{'total':1.5}");
            worker.Kill();
            await scene.RollBackAsync(before);
            scene.StartWorker();
            await scene.UntilAsync(async () => await scene.ColumnAsync("total") is ["'7'", "'1.5'"]);
        });

    [Fact]
    public Task Times_as_databases_print_them_are_timestamps() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'at':'2026-01-05T08:00:00Z'}");
            await scene.WriteAsync(
                "{'at':'2026-01-05 10:00:00+02'}",
                "{'at':'2026-01-05T08:00'}",
                "{'at':'2026-01-05T08:00:00.000000789Z'}"
            );
            Assert.Equal("at: timestamptz", await scene.ColumnsAsync());
            Assert.Equal(Enumerable.Repeat("1767600000000000", 4), await scene.ColumnAsync("at"));
            Assert.Equal(["null", "null", "null", "'{`/at`:`2026-01-05T08:00:00.000000789Z`}'"], await scene.ColumnAsync(Rescued));
        });

    [Fact]
    public Task A_number_that_is_declared_as_an_epoch_partitions_a_table() =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(RecordOf("k", "{'at':172800001}"));
            await scene.ProposeAndCreateAsync(change: static table =>
                table with
                {
                    EpochFields = ["at=millis"],
                    Partitioning = new(PartitionKind.Day, "at"),
                }
            );
            scene.StartWorker();
            await scene.WriteAsync("{'at':172800002,'n':1}");
            Assert.Equal("at: timestamptz, n: long", await scene.ColumnsAsync());
            Assert.Equal(["172800001000", "172800002000"], await scene.ColumnAsync("at"));
            Assert.All(await scene.FilesAsync(), static file => Assert.Equal(new PartitionValue(2), file.Partition));
        });

    [Fact]
    public Task Keys_of_eight_bytes_are_not_taken_for_the_id_of_a_schema() =>
        RunAsync(async scene =>
        {
            scene.Registry.Register("'string'");
            await scene.BeginAsync(TableMode.Latest, Row(4_200_000_000, 1), Row(4_200_000_001, 2));
            TableStatus status = await scene.WriteAsync(Row(4_200_000_000, 3), Row(0x0100_0000, 4), Row(7, 5));
            Assert.Equal(0, status.ErrorRows);
            await scene.AssertNumbersAsync(2, 3, 4, 5);
            Assert.Equal(
                ["'00000000FA56EA01'", "'00000000FA56EA00'", "'0000000001000000'", "'0000000000000007'"],
                await scene.ColumnAsync("_kafka_key_bytes")
            );

            static ProducerRecord Row(long key, int n)
            {
                byte[] bytes = new byte[sizeof(long)];
                BinaryPrimitives.WriteInt64BigEndian(bytes, key);
                return RecordOf(null, $"{{'n':{n}}}") with { Key = bytes };
            }
        });

    [Fact]
    public Task The_keys_of_a_topic_that_was_empty_get_their_format_when_they_arrive() =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.CreateAsync((await scene.Proposer.ProposeAsync(Definition, keepValue: true)).Definition, partitions: 0);
            scene.StartWorker();
            byte[] key = [.. scene.Registry.Register(MemoryTable.Record("{'name':'id','type':'int'}")), 0x80, 0x01];
            await scene.WriteAsync(RecordOf(null, "{'n':1}") with { Key = key });
            Assert.Equal(["{'id':64}"], await scene.ColumnAsync("_kafka_key"));
        });

    [Fact]
    public Task A_key_that_does_not_fit_its_format_is_rescued() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            await scene.WriteAsync(RecordOf(null, "{'n':2}") with { Key = new byte[] { 0xFF } });
            Assert.Equal(["null", "'{`key:base64`:`/w==`}'"], await scene.ColumnAsync(Rescued));
        });
}

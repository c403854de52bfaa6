using System.Net;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.ObjectStores;
using Moldau.Protocol.Batches;
using Moldau.Tables.Iceberg;
using Moldau.Testing;
using static Moldau.Tables.Tests.MemoryTable;

namespace Moldau.Tables.Tests;

public sealed class RegistryTests
{
    private static readonly TableDefinition Registered = Scene.Definition with { ValueFormat = ColumnFormat.Registry, ValueSchema = null };
    private static readonly string Numbered = Record("{'name':'n','type':'int'}");

    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    [InlineData(HttpStatusCode.Unauthorized)]
    [InlineData(HttpStatusCode.NotFound)]
    public Task A_failing_registry_is_waited_for_and_an_unknown_id_is_an_error_row(HttpStatusCode failure) =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Registered);
            scene.Registry.Failure = failure;
            await scene.ProduceAsync(Of([.. scene.Registry.Register(Numbered), 2]), Of([0, 0, 0, 0, 99, 2]), Of([7]));
            scene.StartWorker();
            Assert.Equal(TableFailure.Registry, (await scene.UntilFailingAsync()).Cause);
            scene.Registry.Failure = null;
            await scene.UntilAsync(static status => status is { Rows: 1, ErrorRows: 2, State: TableState.Running, Problem: null });
            List<JsonObject> errors = await scene.RowsAsync(errors: true);
            Assert.Equal(["000000006302", "07"], errors.Select(static row => (string)row["value"]!));
            Assert.Contains("99", (string)errors[0]["_kafka_error"]!);
        });

    [Fact]
    public Task An_error_row_that_outlasts_a_crash_gets_no_second_row_when_it_would_fit() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Registered);
            await scene.ProduceAsync(Of([.. scene.Registry.Register(Numbered), 2]), Of([0, 0, 0, 0, 2, 4]));
            bool isHeld = false;
            scene.Store.BeforeRequest = request =>
                request.Kind == StoreRequestKind.Put && request.Key.StartsWith("t/data/", StringComparison.Ordinal) && (isHeld = true)
                    ? new TaskCompletionSource().Task
                    : Task.CompletedTask;
            SimulatedService worker = scene.StartWorker();
            await scene.UntilAsync(() => Task.FromResult(isHeld));
            worker.Kill();
            scene.Store.BeforeRequest = null;
            await scene.ProduceAsync(Of([.. scene.Registry.Register(Numbered), 6]));
            scene.StartWorker();
            await scene.UntilRowsAsync(2, 1);
            await scene.AssertNumbersAsync(1, 3);
            Assert.Single(await scene.RowsAsync(errors: true));
        });

    [Fact]
    public Task Schemas_of_all_languages_evolve_one_table_which_gets_its_partitioning_late() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Registered with { KeyFormat = ColumnFormat.Registry, Partitioning = new(PartitionKind.Value, "g") });
            scene.StartWorker();
            byte[] avro = scene.Registry.Register(Numbered);
            byte[] proto = scene.Registry.Register(
                "syntax = 'proto3'; message A { bool x = 1; } message B { int64 n = 1; string g = 2; }",
                "PROTOBUF"
            );
            byte[] json = scene.Registry.Register("{'properties':{'g':{'type':'string'}}}", "JSON");
            byte[] other = scene.Registry.Register(Record("{'name':'n','type':'string'}"));
            await scene.ProduceAsync(Of([.. avro, 2]) with { Key = (byte[])[.. avro, 8] });
            await scene.UntilAsync(static status => status is { Rows: 1, Problem.Cause: TableFailure.Invalid });
            await scene.ProduceAsync(
                Of([.. proto, 2, 2, 8, 2, 0x12, 1, (byte)'a']),
                Of([.. other, 0]),
                Of("""{"g":"b"}"""u8.ToArray()) with
                {
                    Headers = new[] { new RecordHeader("__value_schema_id", json) },
                },
                Of([.. avro, 6])
            );
            await scene.UntilRowsAsync(4, 1);
            Assert.Equal(["{'n':1}", "{'n':2,'g':'a'}", "{'g':'b'}", "{'n':3}"], await scene.ValuesAsync());
            Assert.Equal("{'n':4}", ParquetRows.Show((await scene.RowsAsync())[0]["_kafka_key"]));
            Assert.Equal([null, null, "a", "b"], (await scene.FilesAsync()).Select(static file => file.Partition.Text).Order());
            Assert.Equal(TypeKind.Long, (await scene.OpenAsync()).Metadata.Schema.Find("n")!.Type.Kind);
        });

    [Fact]
    public Task Bytes_that_look_like_a_global_id_do_not_stop_a_table_whose_registry_has_none() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Registered);
            scene.Registry.Failure = HttpStatusCode.NotFound;
            await scene.ProduceAsync(Of([1, .. new byte[20]]));
            scene.StartWorker();
            await scene.UntilRowsAsync(0, 1);
        });

    [Fact]
    public Task Small_numbers_as_keys_are_not_taken_for_ids_of_schemas() =>
        Scene.RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(
                Enumerable.Range(1, 20).Select(static n => Of("{}"u8.ToArray()) with { Key = (byte[])[.. new byte[7], (byte)n] })
            );
            Assert.Equal(ColumnFormat.Bytes, (await scene.Admin.ProposeAsync(Registered)).Definition.KeyFormat);
        });

    private static ProducerRecord Of(byte[] value) => new("t", value);
}

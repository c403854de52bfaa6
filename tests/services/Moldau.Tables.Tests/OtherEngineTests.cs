using System.Text.Json.Nodes;
using Avro.Generic;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests what other engines change in a table's metadata, and what they expect there.</summary>
public sealed class OtherEngineTests
{
    [Fact]
    public Task A_column_that_is_renamed_or_commented_keeps_its_field() =>
        RunAsync(async scene =>
        {
            SimulatedService worker = await scene.BeginAsync("{'n':1,'a.b':2}");
            await scene.EditAsync(
                static (json, table) =>
                {
                    JsonObject schema = MetadataChange.SchemaToJson(table.Schema.Select(Alter), table.LastSchemaId + 1);
                    json["schemas"]!.AsArray().Add(schema);
                    json["current-schema-id"] = table.LastSchemaId + 1;
                }
            );
            await scene.WriteAsync("{'n':3,'a.b':4}");
            worker.Kill();
            scene.StartWorker();
            await scene.WriteAsync("{'n':5,'a.b':6,'count':7}");
            Assert.Equal(["{'count':1,'a_b':2}", "{'count':3,'a_b':4}", "{'count':5,'a_b':6,'count_2':7}"], await scene.ValuesAsync());

            static IcebergField Alter(IcebergField field) =>
                field with
                {
                    Name = field.Name == "n" ? "count" : field.Name,
                    Doc = "a comment",
                };
        });

    [Fact]
    public Task Manifests_have_the_metrics_that_the_properties_ask_for() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.UntilAsync(static status => status.LastCommit is not null);
            await scene.EditAsync(
                static (json, _) =>
                {
                    json["properties"]!["write.metadata.metrics.default"] = "none";
                    json["properties"]!["write.metadata.metrics.column.n"] = "counts";
                    json["properties"]!["write.metadata.metrics.column.g"] = "truncate(2)";
                }
            );
            await scene.PassAsync(5);
            await scene.WriteAsync("{'n':1,'g':'secret'}");
            GenericRecord file = Assert.Single((await scene.ForeignAsync()).Files);
            Assert.Equal(2, ValuesOf("value_counts").Length);
            Assert.Equal(["se"u8.ToArray(), "sf"u8.ToArray()], ValuesOf("lower_bounds").Concat(ValuesOf("upper_bounds")).Cast<byte[]>());

            object[] ValuesOf(string metric) => [.. ((object[])file[metric]).Select(static pair => ((GenericRecord)pair)["value"])];
        });

    [Fact]
    public Task A_summary_has_the_totals_of_sizes_and_deletes() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Latest, RecordOf("a", "{'n':1}"), RecordOf("b", "{'n':2}"));
            await scene.WriteAsync(RecordOf("a", "{'n':3}"));
            await AssertTotalsAsync(deletes: 1);
            await scene.UntilAsync(async () => (await scene.OpenAsync()).Metadata.Current!.Summary["operation"] == "replace");
            await AssertTotalsAsync(deletes: 0);

            async Task AssertTotalsAsync(int deletes)
            {
                ForeignReader reader = await scene.ForeignAsync();
                JsonNode summary = reader.Snapshot!["summary"]!;
                Assert.Equal($"{reader.Files.Sum(static file => (long)file["file_size_in_bytes"])}", (string?)summary["total-files-size"]);
                Assert.Equal(($"{deletes}", "0"), ((string?)summary["total-position-deletes"], (string?)summary["total-equality-deletes"]));
            }
        });
}

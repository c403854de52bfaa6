using System.Text;
using Moldau.Tables.Definitions;

namespace Moldau.Tables.Tests;

public sealed class StoredTableTests
{
    [Theory]
    [InlineData("""{"version":1,"topic":"\ud800"}""")]
    [InlineData("""{"version":1,"\ud800":1}""")]
    [InlineData("""{"version":1,"topic":"ÿ"}""")]
    public Task A_definition_that_is_no_Unicode_stops_no_worker(string json) =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            await scene.ProduceAsync(TableTopics.DefinitionRecord("other", Encoding.Latin1.GetBytes(json)), Scene.RecordOf("k", "{'n':1}"));
            scene.StartWorker();
            await scene.UntilRowsAsync(1);
        });
}

using System.Text.Json;
using Moldau.Broker.Tests.Node;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Golden;

/// <summary>
/// Replays sequences of Produce requests and compares each response with that of a real Kafka node. Each scenario has its own partition.
/// </summary>
public sealed class ProduceScenarioTests
{
    private static readonly HashSet<string> KnownStepFields =
    [
        "producerId",
        "epoch",
        "baseSequence",
        "count",
        "errorCode",
        "error",
        "baseOffset",
    ];

    [Fact]
    public void Sequences_of_produce_requests_get_the_responses_of_Kafka()
    {
        string file = PeerLocator.Recorded(Path.Combine("golden", "produce-scenarios.jsonl"));
        List<JsonElement> scenarios = [.. File.ReadLines(file).Select(line => JsonElement.Parse(line)).Where(IsIdempotentOnly)];
        Assert.NotEmpty(scenarios);
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t", scenarios.Count);
            RawClient client = await world.ConnectAsync();
            for (int i = 0; i < scenarios.Count; i++)
                await PlayAsync(world, client, scenarios[i], i);
        });
    }

    // Scenarios with transactions need a coordinator. The tests of the log cover them.
    private static bool IsIdempotentOnly(JsonElement scenario) =>
        scenario
            .GetProperty("steps")
            .EnumerateArray()
            .All(step => step.EnumerateObject().All(field => KnownStepFields.Contains(field.Name)));

    private static async Task PlayAsync(NodeWorld world, RawClient client, JsonElement scenario, int partition)
    {
        string name = scenario.GetProperty("name").GetString()!;
        int number = 0;
        foreach (JsonElement step in scenario.GetProperty("steps").EnumerateArray())
        {
            var options = new RecordBatchOptions
            {
                ProducerId = new ProducerId(step.GetProperty("producerId").GetInt64()),
                ProducerEpoch = step.GetProperty("epoch").GetInt16(),
                BaseSequence = step.GetProperty("baseSequence").GetInt32(),
            };
            string[] values = [.. Enumerable.Range(0, step.GetProperty("count").GetInt32()).Select(value => $"v{value}")];
            ProduceResponse response = await client.AskAsync(Batches.Produce("t", partition, Batches.Of(options, world.Now(), values)), 9);
            ProduceResponse.PartitionProduceResponse answer = response.Responses[0].PartitionResponses[0];
            Assert.Equal(
                (name, number++, step.GetProperty("error").GetString(), step.GetProperty("baseOffset").GetInt64()),
                (name, number - 1, ((ErrorCode)answer.ErrorCode).KafkaName(), answer.BaseOffset)
            );
        }
    }
}

using Confluent.Kafka;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>
/// Tests transactions that are not committed by the process that has written them. Sinks with two-phase commits such as Flink's work so,
/// with Java's producer, whose state they set.
/// </summary>
[Trait("category", "long")]
public sealed class PreparedTransactionTests(NodeFixture node)
{
    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly ConfluentClient _client = new(node);

    [Fact]
    public async Task A_new_process_commits_the_transaction_of_one_that_has_ended()
    {
        (string topic, string id) = (NodeFixture.Name("prepared"), NodeFixture.Name("sink"));
        await _client.CreateTopicAsync(topic);
        string[] identity = Assert.Single(await RunAsync("prepare", id, topic, "a", "b")).Split(' ');
        Assert.Empty(_client.ReadAll(topic));

        await RunAsync(["commit", id, .. identity]);

        await AssertReadAsync(topic, "a", "b");
        // The transactional id goes on as usual.
        await RunAsync(["commit", id, .. Assert.Single(await RunAsync("prepare", id, topic, "c")).Split(' ')]);
        await AssertReadAsync(topic, "a", "b", "c");
    }

    [Fact]
    public async Task Lingering_transactions_are_found_by_their_ids_and_aborted()
    {
        (string topic, string prefix) = (NodeFixture.Name("lingering"), NodeFixture.Name("job"));
        await _client.CreateTopicAsync(topic);
        await RunAsync("prepare", $"{prefix}-x", topic, "a");
        await RunAsync("prepare", $"other-{prefix}", topic, "b");

        Assert.Equal([$"{prefix}-x"], await RunAsync("abort", prefix));
        Assert.Equal([$"other-{prefix}"], await RunAsync("abort", $"other-{prefix}"));

        using (IProducer<byte[]?, byte[]?> producer = _client.Producer())
            await ConfluentClient.ProduceAsync(producer, topic, ["after"]);
        await AssertReadAsync(topic, "after");
    }

    // The markers follow the decision.
    private async Task AssertReadAsync(string topic, params string[] expected) =>
        Assert.Equal(
            expected,
            await Client.EventuallyAsync(
                () => Task.FromResult(ConfluentClient.Text(_client.ReadAll(topic))),
                read => read.Length >= expected.Length,
                TestContext.Current.CancellationToken
            )
        );

    private async Task<string[]> RunAsync(params string[] arguments)
    {
        Client.Require(ForeignProgramFinder.Javac);
        string program = ForeignProgramFinder.Script("PreparedTransaction.java");
        return (await _peer.RunToolAsync([program, node.Bootstrap, .. arguments], token: TestContext.Current.CancellationToken))
            .Succeeded()
            .Lines;
    }
}

namespace Moldau.Cli.Tests;

/// <summary>Tests that a group of <c>moldau consume</c> continues where it was, also in partitions of which it has read nothing.</summary>
public sealed class GroupPositionsTests(MoldauCli cli)
{
    [Fact]
    public async Task Records_of_a_partition_that_was_empty_at_the_first_run_are_read()
    {
        string topic = await TopicAsync(partitions: 2);
        await ProduceAsync(topic, 0, "one");
        Assert.Equal(["one"], await ConsumeAsync(topic, "--from", "beginning", "--exit-at-end"));
        await ProduceAsync(topic, 1, "two");
        Assert.Equal(["two"], await ConsumeAsync(topic, "--exit-at-end"));
        Assert.Empty(await ConsumeAsync(topic, "--exit-at-end"));
    }

    [Fact]
    public async Task Records_after_a_first_run_without_any_are_read()
    {
        string topic = await TopicAsync(partitions: 3);
        Assert.Empty(await ConsumeAsync(topic, "--exit-at-end"));
        await ProduceAsync(topic, 2, "one");
        Assert.Equal(["one"], await ConsumeAsync(topic, "--exit-at-end"));
    }

    [Fact]
    public async Task Records_of_partitions_that_the_maximum_has_left_out_are_read()
    {
        string topic = await TopicAsync(partitions: 4);
        for (int partition = 0; partition < 4; partition++)
            await ProduceAsync(topic, partition, $"{partition}");
        string[] first = await ConsumeAsync(topic, "--from", "beginning", "--max", "1");
        string[] others = await ConsumeAsync(topic, "--exit-at-end");
        Assert.Equal(["0", "1", "2", "3"], first.Concat(others).Order(StringComparer.Ordinal));
    }

    private async Task<string> TopicAsync(int partitions)
    {
        string topic = MoldauCli.NewName("positions");
        (await cli.RunAsync("topic", "create", topic, "--partitions", $"{partitions}")).Succeeded();
        return topic;
    }

    private async Task ProduceAsync(string topic, int partition, string value) =>
        (await cli.RunWithInputAsync(value, "produce", topic, "--partition", $"{partition}")).Succeeded();

    private async Task<string[]> ConsumeAsync(string topic, params string[] options) =>
        (await cli.RunAsync(["consume", topic, "--group", topic, .. options])).Succeeded().Lines;
}

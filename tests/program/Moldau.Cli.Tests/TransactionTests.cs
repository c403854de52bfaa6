using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class TransactionTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_unknown_transactional_id_exits_with_1_and_the_error_name()
    {
        foreach (string command in new[] { "describe", "terminate" })
        {
            Finished run = await cli.RunAsync("transaction", command, MoldauCli.NewName("none"));
            Assert.Equal((1, ""), (run.ExitCode, run.Output));
            Assert.Contains("TRANSACTIONAL_ID_NOT_FOUND", run.Errors, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("abort", "any")]
    [InlineData("abort", "any", "--producer-id", "1")]
    [InlineData("abort", "any", "--producer-id", "1", "--producer-epoch", "0")]
    [InlineData("abort", "any", "--start-offset", "0", "--producer-id", "1")]
    [InlineData("list", "--older-than", "-1")]
    [InlineData("find-hanging", "--idle", "-1")]
    public async Task An_invalid_command_line_exits_with_2(params string[] arguments)
    {
        Finished run = await cli.RunAsync(["transaction", .. arguments]);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.StartsWith("moldau: ", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_is_described_and_only_its_coordinator_ends_it()
    {
        string topic = MoldauCli.NewName("open"),
            id = MoldauCli.NewName("id");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = id });
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await transaction.ProduceAsync(new ProducerRecord(topic, "x"u8.ToArray()), Cancellation);
        JsonElement described = await cli.JsonAsync("transaction", "describe", id);
        Assert.Equal("Ongoing", described.GetProperty("state").GetString());
        Assert.Equal(topic, described.GetProperty("partitions")[0].GetProperty("topic").GetString());
        Assert.Contains(
            id,
            (await cli.JsonAsync("transaction", "list", "--state", "Ongoing"))
                .EnumerateArray()
                .Select(static each => each.GetProperty("transactionalId").GetString())
        );
        Assert.Equal(0, (await cli.JsonAsync("transaction", "find-hanging", topic, "--idle", "0")).GetArrayLength());
        Finished refused = await cli.RunAsync("transaction", "abort", topic, "--start-offset", "0");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("moldau transaction terminate", refused.Errors, StringComparison.Ordinal);
        Finished missing = await cli.RunAsync("transaction", "abort", topic, "--start-offset", "7");
        Assert.Equal(1, missing.ExitCode);
        Assert.Equal([$"would terminate {id}"], (await cli.RunAsync("transaction", "terminate", id, "--dry-run")).Succeeded().Lines);
        Assert.Equal([$"terminated {id}"], (await cli.RunAsync("transaction", "terminate", id)).Succeeded().Lines);
        await Assert.ThrowsAsync<ProducerFencedException>(() => transaction.CommitAsync(Cancellation));
    }

    [Fact]
    public async Task A_transaction_is_aborted_in_its_partition_by_its_producer_id_and_epochs()
    {
        string topic = MoldauCli.NewName("given"),
            id = MoldauCli.NewName("id");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = id });
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await transaction.ProduceAsync(new ProducerRecord(topic, "x"u8.ToArray()) { Partition = 0 }, Cancellation);
        long producerId = (await client.Admin.Transactions.DescribeAsync(id, Cancellation)).ProducerId;
        string[] given = ["--producer-id", $"{producerId}", "--producer-epoch", "0", "--coordinator-epoch", "0"];
        (await cli.RunAsync(["transaction", "abort", topic, .. given])).Succeeded();
        Finished again = await cli.RunAsync("transaction", "abort", topic, "--start-offset", "0");
        Assert.Contains("no open transaction starts at offset 0", again.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lines_are_produced_in_one_transaction_or_not_at_all()
    {
        string topic = MoldauCli.NewName("lines"),
            id = MoldauCli.NewName("id");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        Finished failed = await cli.RunWithInputAsync(
            """
            {"value":"lost"}
            no JSON
            """,
            "produce",
            topic,
            "--format",
            "json",
            "--transactional-id",
            id
        );
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("no line takes effect", failed.Errors, StringComparison.Ordinal);
        (await cli.RunWithInputAsync("one\ntwo\n", "produce", topic, "--transactional-id", id)).Succeeded();
        Assert.Equal("CompleteCommit", (await cli.JsonAsync("transaction", "describe", id)).GetProperty("state").GetString());
        Finished read = await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--read-committed");
        Assert.Equal(["one", "two"], read.Succeeded().Lines);
        Assert.Equal(2, (await cli.RunWithInputAsync("x", "produce", topic, "--transactional-id", id, "--acks", "1")).ExitCode);
    }
}

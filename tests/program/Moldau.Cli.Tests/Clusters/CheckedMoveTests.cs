using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Processes;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests that commands which move or delete records validate first, warn of harm, and report what they have done.</summary>
public sealed class CheckedMoveTests(MoldauCli cli)
{
    [Fact]
    public async Task A_number_of_replicas_is_not_taken_for_a_broker_id_without_a_word()
    {
        await using Ward ward = await Ward.StartAsync(3);
        await ward.CreateAsync(
            "t",
            [
                [1],
                [2],
            ]
        );
        string[] mistake = ["topic", "move", "t", "-r", "3", "--bootstrap", ward.Bootstrap];
        const string Advice = "moldau topic alter t --replication-factor 3";

        Assert.Equal(130, (await cli.InterruptAsync("[y/N]", mistake)).ExitCode);
        Finished dry = (await cli.RunAsync([.. mistake, "--dry-run"])).Succeeded();
        Assert.Equal(["would move t-0", "would move t-1"], dry.Lines);
        Assert.Contains(Advice, dry.Errors, StringComparison.Ordinal);
        Assert.Equal(["1", "2"], await ReplicasAsync(ward));

        (await RunAsync(ward, $"{Advice[7..]} --partitions 3 -c min.insync.replicas=2 --throttle 50M")).Succeeded();
        await ward.SettleAsync();
        Assert.All(await PartitionsAsync(ward), static each => Assert.Equal(3, each.Isr.Count));
        Assert.Equal([1, 2], (await PartitionsAsync(ward)).Take(2).Select(static each => each.Replicas[0]));

        // A script gets the warnings, and goes on.
        Finished script = (await cli.RunAsync([.. mistake, "--wait"])).Succeeded();
        Assert.Contains("after the moves (one-replica)", script.Errors, StringComparison.Ordinal);
        Assert.Equal(["3", "3", "3"], await ReplicasAsync(ward));
    }

    [Fact]
    public async Task One_invalid_argument_keeps_the_others_from_changing_anything()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            "t",
            [
                [1],
                [1],
            ]
        );
        await Application.WriteAsync(ward.Client, 3, static _ => new ProducerRecord("t", Application.Noise(10)) { Partition = 0 });
        foreach (
            (string command, string error) in ((string, string)[])
                [
                    ("topic move t -p 0 -p 7 -r 2", "no such partition"),
                    ("topic alter t -c retention.ms=1234567 --partitions 1", "INVALID_PARTITIONS"),
                    ("topic alter t -c retention.ms=1234567 -r 3", "needs 3 brokers, and the cluster has 2"),
                    ("topic alter t -c retention.ms=soon -r 2", "retention.ms"),
                    ("topic trim t --before 2", "beyond the high watermark"),
                    ("topic trim t:0,7 --before end", "nothing was deleted"),
                ]
        )
        {
            Finished run = await RunAsync(ward, command);
            Assert.Equal((command, 1, true), (command, run.ExitCode, run.Errors.Contains(error, StringComparison.Ordinal)));
        }

        Assert.Equal(["1", "1"], await ReplicasAsync(ward));
        Assert.DoesNotContain("1234567", (await RunAsync(ward, "config describe topic --name t")).Output, StringComparison.Ordinal);
        Assert.StartsWith(
            "t\t0\t0",
            (await RunAsync(ward, "topic trim t:0 t:0 --before beginning")).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_trim_in_the_future_asks_a_person_and_warns_a_script()
    {
        string topic = MoldauCli.NewName("future");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "1")).Succeeded();
        (await cli.RunWithInputAsync("a\nb\n", "produce", topic)).Succeeded();
        string[] trim = ["topic", "trim", topic, "--before", "2200-01-01T00:00:00Z"];

        Assert.Equal(130, (await cli.InterruptAsync("[y/N]", trim)).ExitCode);
        Finished past = (await cli.RunAsync("topic", "trim", topic, "--before", "-1d")).Succeeded();
        Assert.Equal(("", "0"), (past.Errors, past.Lines[0].Split('\t')[2]));

        Finished script = (await cli.RunAsync(trim)).Succeeded();
        Assert.Contains("in the future", script.Errors, StringComparison.Ordinal);
        Assert.Equal("2", script.Lines[0].Split('\t')[2]);
    }

    [Fact]
    public async Task A_command_whose_moves_are_cancelled_from_another_terminal_starts_no_others()
    {
        const int Partitions = 104;
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync("t", [.. Enumerable.Repeat<int[]>([1], Partitions)]);
        // No move to a broker that is down can end, so the last four wait for their turn.
        await ward.Nodes.StopAsync(2);
        await ward.SettleAsync();
        Task<Finished> first = RunAsync(ward, "topic move t -r 2 --keep-factor --throttle 1K --json");
        await UntilAsync(async () => (await ward.Client.Admin.Replicas.ListReassignmentsAsync(Cancellation)).Count > 0);

        (await RunAsync(ward, "cluster rebalance --cancel")).Succeeded();

        Finished stopped = await first;
        Assert.Equal(1, stopped.ExitCode);
        Assert.Contains("after the moves (move-stuck)", stopped.Errors, StringComparison.Ordinal);
        Assert.Contains("0 of 104 partitions changed, 100 cancelled, 4 not started", stopped.Errors, StringComparison.Ordinal);
        Assert.All(JsonElement.Parse(stopped.Output).EnumerateArray(), static each =>
            Assert.NotNull(each.GetProperty("error").GetString())
        );
        Assert.Equal(Enumerable.Repeat("1", Partitions), await ReplicasAsync(ward));
    }

    private static async Task<IReadOnlyList<PartitionMetadata>> PartitionsAsync(Ward ward) =>
        (await ward.Client.Admin.Topics.DescribeAsync(["t"], Cancellation))[0].Partitions;

    private static async Task<IEnumerable<string>> ReplicasAsync(Ward ward) =>
        (await PartitionsAsync(ward)).Select(static each => string.Join(',', each.Replicas));

    private Task<Finished> RunAsync(Ward ward, string command) => cli.RunAsync([.. command.Split(' '), "--bootstrap", ward.Bootstrap]);
}

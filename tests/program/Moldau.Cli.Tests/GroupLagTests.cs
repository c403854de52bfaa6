using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests that <c>group describe</c> does not depend on the first unread record, which it reads for the lag in seconds.</summary>
public sealed class GroupLagTests(MoldauCli cli)
{
    private readonly NodeSetup setup = new(cli.PathOf(MoldauCli.NewName("lag")), FreePorts.NextPair())
    {
        Settings = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
            ["group.initial.rebalance.delay.ms"] = "0",
        },
    };

    [Fact]
    public Task A_group_is_described_without_the_permission_to_read() =>
        DescribeAfterAsync(() => RunAsync(null, "acl", "add", "ANONYMOUS", "describe", "topic:t", "group:g"));

    [Fact]
    public Task A_group_is_described_beside_a_damaged_record() =>
        DescribeAfterAsync(() =>
            ChildProcess.RunAsync(
                "bash",
                [
                    "-c",
                    "printf X | dd of=\"$0\" bs=1 seek=$(($(wc -c < \"$0\") - 2)) conv=notrunc",
                    Path.Combine(setup.DataFolder, "t-0", "00000000000000000000.log"),
                ],
                token: TestContext.Current.CancellationToken
            )
        );

    private async Task DescribeAfterAsync(Func<Task<Finished>> makeUnreadable)
    {
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        (await RunAsync("first\n", "produce", "t")).Succeeded();
        (await RunAsync(null, "consume", "t", "--group", "g", "--from", "beginning", "--exit-at-end")).Succeeded();
        (await RunAsync("second\n", "produce", "t")).Succeeded();
        (await makeUnreadable()).Succeeded();
        Assert.NotEqual(0, (await RunAsync(null, "consume", "t", "--from", "beginning", "--exit-at-end")).ExitCode);

        using JsonDocument described = JsonDocument.Parse((await RunAsync(null, "group", "describe", "g", "--json")).Succeeded().Output);
        Assert.Equal(1, described.RootElement.GetProperty("partitions")[0].GetProperty("lag").GetInt64());
    }

    private Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            input,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = setup.Bootstrap },
            TimeSpan.FromMinutes(1),
            TestContext.Current.CancellationToken
        );
}

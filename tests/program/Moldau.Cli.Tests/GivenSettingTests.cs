using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests;

/// <summary>What a node is given at its start is in force, or its log and the doctor say why not.</summary>
public sealed class GivenSettingTests(MoldauCli cli)
{
    private readonly NodeSetup setup = new(cli.PathOf(MoldauCli.NewName("given")), FreePorts.NextPair());

    [Fact]
    public async Task A_value_that_a_stored_one_overrides_is_reported_with_the_command_that_ends_the_difference()
    {
        await using (NodeProcess first = await StartAsync())
        {
            (await RunAsync("config", "set", "cluster", "log.retention.ms=7200000", "log.roll.ms=7200000")).Succeeded();
            await first.StopAsync();
        }

        await using NodeProcess node = await StartAsync("log.retention.hours=1", "log.roll.hours=2", "min.insync.replicas=2");
        string[] remedies = ["moldau config delete cluster log.retention.ms", "moldau config set cluster min.insync.replicas=2"];
        Finding[] found =
        [
            .. (await ExamineAsync(setup.Bootstrap)).Findings.Where(static each => each.Rule == RuleNames.SettingOverridden),
        ];

        Assert.Equal(remedies, found.SelectMany(CommandsOf).Order(StringComparer.Ordinal));
        Assert.All(remedies, remedy => Assert.Contains(remedy, node.Log, StringComparison.Ordinal));
        Assert.DoesNotContain("log.roll", node.Log, StringComparison.Ordinal);
        foreach (string remedy in remedies)
            (await RunAsync(remedy.Split(' ')[1..])).Succeeded();
        await UntilAsync(async () =>
            (await ExamineAsync(setup.Bootstrap)).Findings.All(static each => each.Rule != RuleNames.SettingOverridden)
        );
    }

    [Fact]
    public async Task A_value_that_an_existing_internal_topic_lacks_is_reported_unless_the_cluster_cannot_meet_it()
    {
        await using (NodeProcess first = await StartAsync("offsets.topic.num.partitions=2"))
        {
            await RunAsync("group", "describe", "any");
            await UntilAsync(async () => (await RunAsync("topic", "describe", "__consumer_offsets")).ExitCode == 0);
            await first.StopAsync();
        }

        await using NodeProcess node = await StartAsync(
            "offsets.topic.num.partitions=2",
            "offsets.topic.replication.factor=3",
            "offsets.topic.segment.bytes=2000000"
        );
        const string Remedy = "moldau topic alter __consumer_offsets --config segment.bytes=2000000";
        async Task<string[]> RemediesAsync() =>
            [
                .. (await ExamineAsync(setup.Bootstrap))
                    .Findings.Where(static each => each.Rule == RuleNames.SettingOverridden)
                    .SelectMany(CommandsOf),
            ];
        Assert.Equal([Remedy], await RemediesAsync());
        Assert.Contains(Remedy, node.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("--replication-factor", node.Log, StringComparison.Ordinal);
        (await RunAsync(Remedy.Split(' ')[1..])).Succeeded();
        await UntilAsync(async () => await RemediesAsync() is []);
    }

    [Theory]
    [InlineData(
        3,
        2,
        1,
        1,
        3,
        "topic alter __transaction_state --replication-factor 3",
        "topic alter __transaction_state --config min.insync.replicas=2"
    )]
    [InlineData(3, 2, 1, 1, 1)]
    [InlineData(3, 2, 3, 2, 3)]
    [InlineData(2, 2, 3, 2, 3)]
    [InlineData(1, 1, 3, 2, 3)]
    [InlineData(1, 1, 1, 2, 1, "topic alter __transaction_state --config min.insync.replicas=1")]
    public void Replicas_of_an_internal_topic_are_compared_with_those_given(
        int givenFactor,
        int givenMinIsr,
        int factor,
        int minIsr,
        int brokers,
        params string[] remedies
    )
    {
        Dictionary<string, string> given = new()
        {
            ["transaction.state.log.replication.factor"] = $"{givenFactor}",
            ["transaction.state.log.min.isr"] = $"{givenMinIsr}",
        };
        var topic = new InternalTopicState(
            "__transaction_state",
            [
                [.. Enumerable.Range(2, factor)],
            ],
            _ => $"{minIsr}"
        );
        Assert.Equal(
            remedies.Select(static each => $"moldau {each}"),
            InternalTopicDifference
                .Of(topic, key => given.GetValueOrDefault(key), [.. Enumerable.Range(1, brokers)])
                .Select(static each => $"{each.Remedy.Command}")
        );
    }

    [Fact]
    public async Task A_start_without_the_store_of_its_backup_is_reported_until_that_is_given_up()
    {
        string mark = Path.Join(setup.DataFolder, "moldau-backup"),
            store = Directory.CreateDirectory(Path.Join(setup.Folder, "store")).FullName;
        await using (NodeProcess first = await StartAsync($"moldau.store={store}", "moldau.backup.enable=true"))
        {
            await UntilAsync(() => Task.FromResult(File.Exists(mark)));
            await first.StopAsync();
        }

        await using NodeProcess node = await StartAsync();
        (Finding finding, _) = await ExpectAsync(setup.Bootstrap, RuleNames.BackupStopped, ["Broker 1"]);
        Assert.Contains($"delete {mark}", Assert.Single(finding.Remedies).Text, StringComparison.Ordinal);
        Assert.Contains($"delete {mark}", node.Log, StringComparison.Ordinal);

        await node.StopAsync();
        File.Delete(mark);
        node.Start();
        await node.ServingAsync(Cancellation);
        Assert.DoesNotContain((await ExamineAsync(setup.Bootstrap)).Findings, static each => each.Rule == RuleNames.BackupStopped);
    }

    private Task<NodeProcess> StartAsync(params string[] settings) =>
        NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup with
            {
                Settings = settings.Select(Broker.NodeConfiguration.ParseSet).ToDictionary(),
            },
            Cancellation
        );

    private Task<Finished> RunAsync(params string[] arguments) => cli.RunAsync([.. arguments, "--bootstrap", setup.Bootstrap]);
}

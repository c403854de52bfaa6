using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Checks;

/// <summary>Tests that commands say whom a change affects, and keep their exit codes and standard output.</summary>
public sealed class AffectedTests(MoldauCli cli) : IAsyncLifetime
{
    private Ward ward = null!;

    public async ValueTask InitializeAsync()
    {
        ward = await Ward.StartAsync(1, static (_, _) =>
            ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"]
        );
        await ward.CreateAsync("t", [.. Enumerable.Repeat<int[]>([1], 1)]);
        await Application.WriteAsync(ward.Client, 10, static _ => Application.Old("t"));
    }

    public ValueTask DisposeAsync() => ward.DisposeAsync();

    [Fact]
    public async Task More_partitions_name_the_groups_of_the_topic_and_commit_nothing_for_them()
    {
        Assert.Equal("", (await RunAsync("topic alter t --partitions 2")).Errors);
        await CommitAsync("stopped", 4);
        await using var member = Application.Reading(ward.Bootstrap, "shop", "t", Application.InGroup("live"), static (_, _, _) =>
            Task.CompletedTask
        );
        await UntilAsync(async () =>
            (await ward.Client.Admin.Groups.DescribeAsync("live", Cancellation)).Members is [{ Assignment.Count: 2 }]
        );

        Finished grown = await RunAsync("topic alter t --partitions 4");

        Assert.Equal(["changed t"], grown.Lines);
        Says(grown, "groups live, stopped read t. A consumer with auto.offset.reset=latest");
        Assert.Empty(await ward.Client.Admin.Groups.OffsetsAsync("live", cancellation: Cancellation));
        Says(await RunAsync("group reset live --topic t --to beginning --dry-run"), "group 'live' has members");
        string advice = grown.Errors.Split("for each group: moldau ")[1].Trim().Replace("live", "stopped", StringComparison.Ordinal);
        Assert.Equal(2, (await RunAsync(advice.Replace("'", "", StringComparison.Ordinal))).Lines.Length);
        string[] apply = ["apply", "-f", "-", "--dry-run", "--bootstrap", ward.Bootstrap];
        Says(await cli.RunWithInputAsync("topics: {t: {partitions: 5}}", apply), "groups live, stopped read t");
    }

    [Fact]
    public async Task Deleting_records_names_the_groups_that_have_not_read_them()
    {
        await CommitAsync("behind", 4);
        await CommitAsync("done", 10);
        Assert.Equal("", (await RunAsync("topic trim t --before 4 --dry-run")).Errors);
        Assert.Equal("", (await RunAsync("config set topic retention.ms=3600000 --name t")).Errors);

        Says(
            await RunAsync("topic alter t -c retention.ms=60000 --dry-run"),
            "expire at once have not been read by group behind (6 records)\n"
        );
        Says(await RunAsync("config set topic retention.bytes=1 --name t --dry-run"), "may delete have not been read by group behind");
        Says(await RunAsync("topic trim t --before 5"), "have not been read by group behind (1 record)\n");
        Says(await RunAsync("topic delete t"), "groups behind, done read t", "group behind (5 records)", "clients use what is deleted");
    }

    [Fact]
    public async Task A_lower_retention_is_estimated_without_a_group_and_without_a_question()
    {
        Says(
            await RunAsync("config set cluster log.retention.ms=1m --dry-run"),
            "retention.ms=60000 deletes about 10 of the 10 records of t"
        );
        Says(await RunAsync("config set topic cleanup.policy=compact --name t --dry-run"), "of the 10 records of t");

        Finished changed = await RunAsync("topic alter t -c retention.bytes=1");

        Says(changed, "retention.bytes=1 deletes about 10 of the 10 records of t");
        Assert.Equal(["changed t"], changed.Lines);
    }

    [Fact]
    public async Task A_lower_inherited_retention_names_the_groups_that_have_not_read_the_records()
    {
        const string Unread = "expire at once have not been read by group behind (6 records)\n";
        await CommitAsync("behind", 4);
        Assert.Equal("", (await RunAsync("config set cluster log.retention.ms=3600000 --dry-run")).Errors);

        Says(await RunAsync("config set cluster log.retention.ms=24 --dry-run"), Unread);
        Says(await RunAsync("config set broker log.retention.ms=24 --name 1 --dry-run"), Unread);
        Says(await RunAsync("config set cluster log.retention.bytes=1 --dry-run"), "may delete have not been read by group behind");

        await RunAsync("topic alter t -c retention.ms=-1");
        Assert.DoesNotContain("group behind", (await RunAsync("config set cluster log.retention.ms=24")).Errors, StringComparison.Ordinal);
        Says(await RunAsync("topic alter t --delete-config retention.ms --dry-run"), Unread);
    }

    [Fact]
    public async Task Forgetting_an_offset_that_does_not_exist_is_a_warning()
    {
        await CommitAsync("g", 4);
        await RunAsync("topic create b --partitions 1");

        Finished absent = await RunAsync("group forget g --topic b");

        Assert.Equal(["forgot b-0"], absent.Lines);
        Says(absent, "group 'g' has no offset in b-0");
        Assert.Equal("", (await RunAsync("group forget g --topic t")).Errors);
    }

    [Theory]
    [InlineData("--user User:billing", "Use --user billing")]
    [InlineData("--user *", "use --default-user")]
    [InlineData("--user User:*", "use --default-user")]
    [InlineData("--client-id billing-*", "quotas have no patterns")]
    [InlineData("--user nobody", "limits nobody so far")]
    [InlineData("--client-id rdkafka", "is a default client id")]
    public async Task A_quota_that_misses_its_clients_is_set_with_a_warning(string entity, string warning)
    {
        Finished set = await RunAsync($"quota set producer_byte_rate=1M {entity}");
        Assert.StartsWith("set producer_byte_rate of ", Assert.Single(set.Lines), StringComparison.Ordinal);
        Says(set, warning);
    }

    [Fact]
    public async Task Quotas_and_ACLs_name_the_clients_that_they_affect()
    {
        await using KafkaClient shop = Application.ClientOf(ward.Bootstrap, "shop");
        await Application.WriteAsync(shop, 1, static _ => new ProducerRecord("t", Application.Noise(1)));
        await shop.Admin.Cluster.DescribeAsync(Cancellation);
        const string Shop = "shop (user ANONYMOUS, 127.0.0.1)";

        Says(await RunAsync("quota set producer_byte_rate=1M --user ANONYMOUS --client-id shop"), $"producer_byte_rate applies to {Shop}");
        Says(await RunAsync("quota set producer_byte_rate=2M --client-id shop"), $"a more specific producer_byte_rate applies to {Shop}");
        Assert.Equal("", (await RunAsync("acl add ANONYMOUS write topic:other --deny")).Errors);
        Says(await RunAsync("acl add ANONYMOUS write topic:t* --deny"), "may lose access", Shop);
        Says(await RunAsync("acl add ANONYMOUS write topic:t"), "still overrides");
        Says(await RunAsync("acl delete --user ANONYMOUS"), "may lose access", Shop);
    }

    [Fact]
    public async Task A_check_that_cannot_be_made_is_a_warning()
    {
        await using Ward kafka = await Ward.StartAsync(1, isKafka: true);
        Finished set = await cli.RunAsync("quota", "set", "producer_byte_rate=1M", "--user", "User:a", "--bootstrap", kafka.Bootstrap);
        Says(set.Succeeded(), "cannot check which clients are affected", "Use --user a");
    }

    [Fact]
    public async Task A_trim_in_the_future_asks_at_a_terminal_whose_output_goes_to_a_pipe()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/script"), "needs 'script' of util-linux");
        const string Script = """
            echo "$1" | script -qefc "$(printf '%q' "$0") topic trim t --before 2200-01-01 --bootstrap $2 2>&1 | $3" /dev/null
            """;
        async Task<long> StartAsync() =>
            (await ward.Client.Admin.Partitions.ListOffsetsAsync([new("t", 0)], OffsetSpec.Earliest, cancellation: Cancellation))[0].Offset;

        Finished refused = await cli.ShellAsync(Script, "n", ward.Bootstrap, "cat > /dev/null");

        Assert.Contains("Delete all records? [y/N]", refused.Output, StringComparison.Ordinal);
        Assert.Equal(0, await StartAsync());
        await cli.ShellAsync(Script, "y", ward.Bootstrap, "cat");
        Assert.Equal(10, await StartAsync());
    }

    private static void Says(Finished run, params string[] parts) =>
        Assert.All(parts, part => Assert.Contains(part, run.Errors.ReplaceLineEndings("\n"), StringComparison.Ordinal));

    private async Task CommitAsync(string group, long offset) =>
        (await ward.Client.Admin.Groups.AlterOffsetsAsync(group, [new CommittedOffset(new TopicPartition("t", 0), offset)], Cancellation))[
            0
        ]
            .ThrowIfFailed();

    private async Task<Finished> RunAsync(string command) =>
        (await cli.RunAsync([.. command.Split(' '), "--bootstrap", ward.Bootstrap])).Succeeded();
}

using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Cli.Tests.Deployment;
using Moldau.Cli.Tests.Resources;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Mirrors;

/// <summary>Runs <c>moldau mirror</c> and <c>apply</c> with two real nodes.</summary>
[Trait("category", "full")]
public sealed class MirrorCommandTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    private const string Module = "org.apache.kafka.common.security.plain.PlainLoginModule";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("create bad --topics a", 2, "--from is required")]
    [InlineData("create bad --from FROM --topics ^a.+", 2, "no regular expression")]
    [InlineData("create bad --from FROM --topics a --since 2999-01-01", 2, "has not come yet")]
    [InlineData("create bad --from FROM --topics a --from-config none.properties", 2, "no such file")]
    [InlineData("create bad --from FROM --topics a --from-config .", 2, "is a directory")]
    [InlineData("promote bad --topics pay,", 2, "an empty pattern")]
    [InlineData("create bad --from FROM --topics a --exclude-from-point a:x", 2, "TOPIC:PARTITION")]
    [InlineData("create bad --from FROM --topics a -c retention.sm=1", 1, "did you mean retention.ms")]
    [InlineData("status bad", 1, "there is no mirror 'bad'")]
    public async Task A_mistake_is_refused_with_its_reason(string command, int exitCode, string reason) =>
        AssertFails(await clusters.RunAsync($"mirror {command.Replace("FROM", clusters.From)}"), exitCode, reason);

    [Fact]
    public async Task A_cluster_moves_with_create_status_verify_and_promote()
    {
        await clusters.CreateAtSourceAsync("orders-eu", 5, partitions: 2);
        string file = clusters.PathOf("old.properties"),
            create = $"mirror create prod --from {clusters.FromWithPassword} --from-config {file} --topics orders-*";
        await WritePropertiesAsync(TwoClusters.Password);
        Finished inPlainText = await clusters.RunAsync(create);
        AssertFails(inPlainText, 3, "stores no secret");
        Assert.DoesNotContain(TwoClusters.Password, inPlainText.Errors, StringComparison.Ordinal);
        await WritePropertiesAsync($"${{file:{clusters.Secret}}}");
        Assert.Matches(@"(?s)^created prod\n.*Topics +1: orders-eu", (await clusters.DoAsync(create)).ReplaceLineEndings("\n"));
        await clusters.UntilAsync("prod", static each => each.CopiedEnd == 5);

        Assert.Matches(@"(?s)Lag +0 records.*orders-eu\tcopying\t2\t0", await clusters.DoAsync("mirror status prod"));
        Assert.Matches(@"(?s)Equal +5 records.*no differences", await clusters.DoAsync("mirror verify prod"));
        AssertFails(await clusters.RunAsync("produce orders-eu", "early"), 1, "read-only");
        await using (var producer = new Producer(clusters.Source, new ProducerOptions { TransactionalId = "slow" }))
        {
            await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
            await open.ProduceAsync(new ProducerRecord("orders-eu", "5"u8.ToArray()) { Partition = 0 }, Cancellation);
            Finished waited = await clusters.RunAsync("mirror promote prod --yes --timeout 4");
            AssertFails(waited, 1, "nothing was changed");
            Assert.Matches("Waits for +orders-eu-0 has an open transaction", waited.Output);
            await open.CommitAsync(Cancellation);
        }

        Finished unasked = await clusters.RunAsync("mirror promote prod");
        AssertFails(unasked, 2, "--consent");
        string promote = $"mirror promote prod --consent {ConsentIn(unasked.Output)}";
        Assert.Matches("(?s)Promoted +1 topic with 2 partitions.*late writes", await clusters.DoAsync(promote));
        Assert.True((await clusters.JsonAsync(promote)).GetProperty("done").GetBoolean());
        await clusters.DoAsync("produce orders-eu --partition 0", "new");
        Assert.Equal("4:4 5:5 7:new ", await clusters.DoAsync(@"consume orders-eu -p 0 --from 4 --exit-at-end --format %o:%s\x20"));

        await clusters.WriteAtSourceAsync("orders-eu", 2);
        await clusters.UntilAsync("prod", static each => each.LateRecords == 2);
        Finished late = await clusters.RunAsync("mirror status prod");
        Assert.Equal((1, true), (late.ExitCode, Regex.IsMatch(late.Output, "Late writes +orders-eu: the source has 2 further")));
        await clusters.DoAsync("mirror delete prod");

        // As Windows PowerShell writes it.
        Task WritePropertiesAsync(string password) =>
            File.WriteAllTextAsync(
                file,
                "security.protocol=SASL_PLAINTEXT\r\nsasl.mechanism=PLAIN\r\n"
                    + $"sasl.jaas.config={Module} required \\\r\n  username=\"admin\" password=\"{password}\";\r\n",
                Encoding.Unicode,
                Cancellation
            );
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_stop_shows_its_command_which_continues_with_consent_and_lists_the_gap()
    {
        await clusters.CreateAtSourceAsync("clicks", 2);
        await clusters.DoAsync($"mirror create web --from {clusters.From} --topics clicks -c retention.ms=-1");
        await clusters.UntilAsync("web", static each => each.CopiedEnd == 2);
        await clusters.DoAsync("mirror pause web");
        await clusters.WriteAtSourceAsync("clicks", 4);
        await clusters.Source.Admin.Partitions.DeleteRecordsAsync(
            new Dictionary<TopicPartition, long> { [new("clicks", 0)] = 5 },
            Cancellation
        );
        await clusters.DoAsync("mirror resume web");
        await clusters.UntilAsync("web", static each => each.Stop is not null);

        Finished status = await clusters.RunAsync("mirror status web");
        Assert.Equal((1, "To continue      moldau mirror continue web"), (status.ExitCode, status.Lines[^1].TrimEnd()));
        Assert.Contains("moldau_mirror_stopped_partitions{mirror=\"web\",topic=\"clicks\"} 1", await clusters.ScrapeAsync());
        Assert.Matches(@"(?s)\[mirror-stopped\].*moldau mirror continue web", (await clusters.RunAsync("doctor")).Output);
        Assert.Matches("(?s)mirror\\?name=web.*stopped", await clusters.PageAsync("/mirrors"));
        Assert.Matches("(?s)Stopped:.*offsets 2 to 4.*moldau mirror continue web", await clusters.PageAsync("/mirror?name=web"));
        Assert.Contains("Read-only: the mirror", await clusters.PageAsync("/topic?name=clicks"), StringComparison.Ordinal);
        AssertFails(await clusters.RunAsync("mirror promote web --yes"), 1, "a partition has stopped");
        Finished stopped = await clusters.RunAsync("mirror verify web");
        Assert.Equal((1, true), (stopped.ExitCode, Regex.IsMatch(stopped.Output, "Incomplete +clicks.*has stopped")));
        Assert.Matches("(?s)Held back by +clicks.*--exclude-from-point '?clicks:0", status.Output);
        Finished stale = await clusters.RunAsync("mirror continue web --consent 0123456789ab");
        AssertFails(stale, 2, "not for this plan");
        Assert.Matches("Leaves out +clicks-0: from offset 2", stale.Output);
        Assert.Matches(@"Cluster +[\w-]{22} at", stale.Output);
        string next = $"mirror continue web --consent {ConsentIn(stale.Output)}";
        await clusters.DoAsync(next);
        await clusters.UntilAsync("web", static each => each.CopiedEnd == 6);
        Assert.Matches("nothing is stopped", await clusters.DoAsync(next));
        Assert.Matches("Gap +clicks-0: the source had deleted the offsets 2 to 4", await clusters.DoAsync("mirror status web"));
        Assert.Equal(
            [
                "aborted_transactions 0",
                "failing_partitions 0",
                "lag_records 0",
                "lag_seconds",
                "lost_offsets 3",
                "point_age_seconds",
                "stopped_partitions 0",
            ],
            from line in await clusters.ScrapeAsync()
            let series = Regex.Match(line, "^moldau_mirror_(.+){mirror=\"web\".*( .+)").Groups
            where series[0].Success
            orderby series[1].Value
            select series[1].Value + (series[1].Value.EndsWith("_seconds", StringComparison.Ordinal) ? "" : series[2].Value)
        );

        Finished shortened = (await clusters.RunAsync("mirror alter web --throttle 1M --delete-config retention.ms")).Succeeded();
        Assert.Contains("following trims deletes", shortened.Errors, StringComparison.Ordinal);
        JsonElement altered = await clusters.JsonAsync("mirror status web");
        Assert.Equal((1 << 20, true), (altered.GetProperty("bytesPerSecond").GetInt32(), altered.GetProperty("followsTrims").GetBoolean()));

        await clusters.DoAsync("mirror pause web");
        await clusters.Source.Admin.Topics.DeleteAsync(["clicks"], Cancellation);
        await clusters.CreateAtSourceAsync("clicks", 1);
        await clusters.DoAsync("mirror resume web");
        await clusters.UntilAsync("web", static each => each.Stop is not null);
        AssertFails(await clusters.RunAsync("mirror status web --topics clicks,clikcs"), 1, "matches clikcs");
        Assert.Matches("(?s)Deletes +clicks here.*Copying again", await clusters.DoAsync("mirror continue web --yes"));
        Assert.Matches("Failed over +1 topic", await clusters.DoAsync("mirror failover web --yes"));
    }

    [Fact]
    public async Task A_failover_of_one_topic_lists_the_transaction_that_it_aborts()
    {
        await clusters.CreateAtSourceAsync("pay-a", 1);
        await clusters.CreateAtSourceAsync("pay-b", 1);
        await using var producer = new Producer(clusters.Source, new ProducerOptions { TransactionalId = "payer" });
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(new ProducerRecord("pay-a", "open"u8.ToArray()), Cancellation);
        await clusters.DoAsync($"mirror create site --from {clusters.From} --topics pay-a,pay-b");
        await clusters.UntilAsync("site", static each => each.CopiedEnd == 2);

        string done = await clusters.DoAsync("mirror failover site --topics pay-a --yes");

        Assert.Matches(@"(?s)Last known lag +0 records.*Aborts +pay-a-0: .* from offset 1.*Failed over +1 topic.*Aborted +pay-a-0", done);
        Assert.Equal("0", (await clusters.DoAsync("consume pay-a --from beginning --exit-at-end --read-committed")).Trim());
        Assert.Matches(@"(?s)pay-a\tfailed-over.*pay-b\tcopying", await clusters.DoAsync("mirror status site"));
        AssertFails(await clusters.RunAsync("mirror delete site"), 1, "still read-only");
        await clusters.DoAsync("mirror failover site --yes");
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Apply_leaves_the_topics_of_a_mirror_to_it_and_does_not_undo_a_promotion()
    {
        await clusters.CreateAtSourceAsync("git-a", 1);
        await clusters.CreateAtSourceAsync("git-b", 1);
        const string Prune = "apply -f - --prune --scope git*";
        string topics = "topics: {git-a: {configs: {segment.ms: 3600000}}}\n",
            mirror =
                $$"""
                    mirrors:
                      git:
                        from: {{clusters.FromWithPassword}}
                        from-config:
                          security.protocol: SASL_PLAINTEXT
                          sasl.mechanism: PLAIN
                          sasl.jaas.config: {file: '{{clusters.Secret}}.jaas'}
                        topics: git-*
                        since: 2020-01-01T01:00:00+01:00
                        configs: {retention.ms: -1}
                        groups: []
                        throttle: 50M

                    """;
        string login = $"{Module} required username=\"admin\" password=\"{TwoClusters.Password}\";";
        await File.WriteAllTextAsync($"{clusters.Secret}.jaas", login, Cancellation);

        Finished created = (await clusters.RunAsync(Prune, topics + mirror)).Succeeded();
        Assert.Equal(["+ mirror git"], created.Lines.Where(static line => line[0] is '+' or '~' or '-').Select(static line => line.Trim()));
        Assert.Contains("the mirror 'git' gives 'git-a' its", created.Errors, StringComparison.Ordinal);
        await clusters.UntilAsync("git", static each => each.CopiedEnd == 1);
        await clusters.DoAsync($"{Prune} --check", topics + mirror);
        string export = await clusters.DoAsync("export --scope git*");
        Assert.StartsWith("mirrors:", export, StringComparison.Ordinal);
        Assert.DoesNotContain("git-a", export, StringComparison.Ordinal);
        Assert.Empty(await ResourceSchema.ProblemsAsync(YamlFile.Parse(export)[0]));
        await clusters.DoAsync($"{Prune} --check", export);
        AssertFails(await clusters.RunAsync(Prune, mirror.Replace("-1}", "1000}")), 2, "need --consent");
        AssertFails(await clusters.RunAsync($"{Prune} --yes", "{}"), 3, "still read-only");

        await clusters.DoAsync("mirror failover git --yes");
        await clusters.DoAsync($"{Prune} --check", mirror);
        export = await clusters.DoAsync("export --scope git*");
        await clusters.DoAsync($"{Prune} --check", export);
        Assert.Matches(
            @"(?s)- mirror git\s+! late writes.*Applied",
            await clusters.DoAsync($"{Prune} --yes", "topics:" + export.Split("\ntopics:")[1])
        );
        await clusters.DoAsync($"{Prune} --check", export);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_topic_of_which_nothing_was_copied_is_not_verified_and_fails_over_with_a_gap()
    {
        await clusters.CreateAtSourceAsync("late", 0);
        await clusters.DoAsync($"mirror create idle --from {clusters.From} --topics late");
        await clusters.UntilAsync("idle", static each => each.LagMs is not null);
        await clusters.DoAsync("mirror pause idle");
        await clusters.WriteAtSourceAsync("late", 5);
        await clusters.UntilAsync("idle", static each => each.LagRecords == 5);

        Finished verified = await clusters.RunAsync("mirror verify idle");
        Assert.Equal((1, true), (verified.ExitCode, verified.Output.Contains("nothing is copied", StringComparison.Ordinal)));
        Assert.Matches("(?s)5 records.*Complete up to.*Warning .*--offset-gap", await clusters.DoAsync("mirror failover idle --dry-run"));
        Assert.Matches("late-0 continues at offset 105", await clusters.DoAsync("mirror failover idle --offset-gap 100 --yes"));
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Topic_copy_stops_before_a_schema_id_that_means_another_schema_at_the_target()
    {
        await using KafkaClient here = KafkaClient.Create(clusters.Node.Setup.Bootstrap);
        await RegisterAsync(here, "int", "long");
        await RegisterAsync(clusters.Source, "int", "string");
        await clusters.DoAsync("produce typed", "\0\0\0\0\u0001a\n\0\0\0\0\u0002b\n");

        AssertFails(await clusters.RunAsync($"topic copy typed --to {clusters.From}"), 1, "schema id 2 in the values means another schema");
        Assert.StartsWith(
            "copied 1 ",
            await clusters.DoAsync($"topic copy typed --to {clusters.From} --keep-schema-ids"),
            StringComparison.Ordinal
        );

        static async Task RegisterAsync(KafkaClient client, params string[] types)
        {
            await using var producer = new Producer(client);
            for (int id = 1; id <= types.Length; id++)
            {
                string key = $$"""{"keytype":"SCHEMA","subject":"s{{id}}","version":1,"magic":1}""",
                    value = $$"""{"subject":"s{{id}}","version":1,"id":{{id}},"schema":"\"{{types[id - 1]}}\"","deleted":false}""";
                await producer.ProduceAsync(
                    new ProducerRecord("_schemas", Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)),
                    Cancellation
                );
            }
        }
    }

    private static string ConsentIn(string plan) => Regex.Match(plan, @"Consent +(\S+)").Groups[1].Value;

    private static void AssertFails(Finished run, int exitCode, string reason) =>
        Assert.True(run.ExitCode == exitCode && run.Errors.Contains(reason, StringComparison.Ordinal), $"{run}");
}

using System.Text.Json.Nodes;
using Moldau.Cli.Tests.Deployment;
using Moldau.Cli.Tests.Resources;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Processes;
using Moldau.Protocol;
using static Moldau.Cli.Tests.Teams.SharedCluster;

namespace Moldau.Cli.Tests.Teams;

/// <summary>Follows docs/tasks/teams.md as an operator and as tenants.</summary>
public sealed class TeamTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_tenant_gets_the_defaults_of_its_team_and_cannot_leave_its_bounds()
    {
        await using SharedCluster cluster = await StartAsync();
        Finished refused = await cluster.RunAsync(
            Billing,
            "",
            "topic",
            "create",
            "billing.x",
            "--replication-factor",
            "1",
            "--config",
            "retention.ms=-1"
        );
        Assert.Contains(
            "the replication factor is 1, and the policy 'billing.' requires at least 3",
            refused.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains("retention.ms is -1 (unlimited)", refused.Errors, StringComparison.Ordinal);

        await cluster.ApplyAsync(Billing, Examples[1]);
        Assert.Equal(["No changes."], (await cluster.ApplyAsync(Billing, Examples[1], "--check")).Lines);
        Finished plan = await cluster.ApplyAsync(Billing, "topics: {billing.invoices: {configs: {retention.ms: 2w6d}}}");
        Assert.Contains("    retention.ms: 1209600000 -> 1728000000", plan.Lines);
        plan = await cluster.ApplyAsync(Billing, "topics: {billing.invoices: {}}", "--dry-run");
        Assert.Contains("    retention.ms: 1728000000 -> 604800000", plan.Lines);

        string findings = (await cluster.RunAsync(Operator, "", "doctor", "--json")).Output;
        Assert.DoesNotContain("CLUSTER_AUTHORIZATION_FAILED", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("policy-", findings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_is_equivalent_to_the_teams_and_readers_that_were_applied()
    {
        await using SharedCluster cluster = await StartAsync();
        Finished plan = await cluster.ApplyAsync(Operator, Examples[2]);
        Assert.Contains("+ policy fraud.", plan.Lines);
        Assert.Contains("+ acl allow User:fraud-app all topic:dlq.fraud.*", plan.Lines);
        Assert.Contains("+ acl allow User:fraud-app read topic:billing.payments", plan.Lines);
        JsonNode shared = (await cluster.JsonAsync(Fraud, "usage", "billing"))["groups"]![0]!;
        Assert.Null(shared["policy"]);
        string export = (await cluster.RunAsync(Operator, "", "export")).Succeeded().Output;
        Assert.Contains("producer_byte_rate: 10485760", export, StringComparison.Ordinal);
        Assert.Contains("owner: billing@example.com", export, StringComparison.Ordinal);
        Assert.Equal(["No changes."], (await cluster.ApplyAsync(Operator, export, "--check", "--prune", "--scope", "*")).Lines);
        foreach (string file in Examples.Append(export))
            Assert.Empty(await ResourceSchema.ProblemsAsync(YamlFile.Parse(file)[0]));

        Finished overlap = await cluster.RunAsync(Operator, "teams: {bill: {prefix: bill}}", "apply", "-f", "-");
        Assert.Equal(3, overlap.ExitCode);
        Assert.Contains("overlaps with 'billing.' of the team billing", overlap.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_judges_its_topics_by_the_policies_that_it_sets()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Topic = "\ntopics: {a.x: {configs: {retention.ms: 9d}}}";
        Finished strict = await node.ApplyAsync("policies: {a.: {configs: {retention.ms: {max: 8d}}}}" + Topic);
        Assert.Contains("retention.ms is 777600000, and the policy 'a.' allows at most 691200000", strict.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("policies", await node.ExportAsync(), StringComparison.Ordinal);

        await node.PlanAsync("policies: {a.: {configs: {retention.ms: {max: 8d}}}}");
        await node.PlanAsync("policies: {a.: {configs: {retention.ms: {max: 9d}}}}" + Topic);
        Assert.Contains("- policy a.", await node.PlanAsync("{}", "--prune", "--scope", "policy:a*"));
    }

    [Fact]
    public async Task A_plan_counts_all_its_topics_towards_the_totals_before_it_changes_anything()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Policy = "policies: {a.: {max-partitions: 6, max-bytes: 600, configs: {retention.bytes: {default: 50}}}}\n";
        async Task RefusedAsync(string file, string reason) =>
            Assert.Contains(reason, (await node.ApplyAsync(file, "--dry-run")).Errors, StringComparison.Ordinal);
        await node.PlanAsync("topics: {a.old: {partitions: 2, configs: {retention.bytes: 100}}}");
        await RefusedAsync(Policy + "topics: {a.x: {partitions: 3}, a.y: {partitions: 2}}", "7 partitions, and it allows 6");
        await RefusedAsync(Policy + "topics: {a.x: {partitions: 1, configs: {retention.bytes: 401}}}", "601 bytes");
        await node.PlanAsync(Policy + "topics: {a.x: {partitions: 1}, a.y: {partitions: 1}}");

        // The cluster would accept each of these changes alone.
        await RefusedAsync("topics: {a.x: {partitions: 3}, a.y: {partitions: 2}}", "7 partitions, and it allows 6");
        await node.PlanAsync("topics: {a.x: {configs: {retention.bytes: 300}}}");

        // The cluster would refuse these partitions with the present retention.
        await node.PlanAsync("topics: {a.x: {partitions: 3, configs: {retention.bytes: 100}}}", "--dry-run");

        await node.PlanAsync("policies: {a.big.: {max-partitions: 100}}");
        await node.PlanAsync("topics: {a.y: {}, a.big.z: {partitions: 9}}");
    }

    [Fact]
    public async Task Automatic_creation_gets_the_defaults_and_keeps_the_totals()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        Finished set = await node.RunAsync(
            null,
            "config",
            "set",
            "cluster",
            "moldau.topic.policy.a.=max.partitions=1; default.segment.ms=777777"
        );
        Assert.DoesNotContain("warning", set.Succeeded().Errors, StringComparison.Ordinal);
        (await node.RunAsync("x", "produce", "a.first")).Succeeded();
        Assert.NotEqual(0, (await node.RunAsync("x", "produce", "a.second", "--timeout", "2")).ExitCode);
        string export = await node.ExportAsync("--scope", "topic:a.*");
        Assert.Contains("segment.ms: 777777", export, StringComparison.Ordinal);
        Assert.DoesNotContain("a.second", export, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Apply_warns_when_it_deletes_the_last_administrator()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        await node.PlanAsync(
            """
            users: {root: {password: {env: BILLING_PASSWORD}}, deputy: {password: {env: BILLING_PASSWORD}}}
            acls: [{principal: root, allow: alter, resource: cluster}, {principal: deputy, allow: alter, resource: cluster}]
            """
        );
        const string Warning = "no SCRAM user who may administer the cluster remains";
        async Task<string> PruneAsync(string scope) =>
            (await node.ApplyAsync("{}", "--dry-run", "--prune", "--scope", scope)).Succeeded().Errors;
        Assert.DoesNotContain(Warning, await PruneAsync("user:root"), StringComparison.Ordinal);
        Assert.Contains(Warning, await PruneAsync("user:*"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unlimited_retention_warns_of_the_size_that_a_policy_has_given_the_topic()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        await node.PlanAsync("policies: {a.: {configs: {retention.bytes: {default: 1G}}}}\ntopics: {a.x: {}}");
        Finished altered = await node.RunAsync(null, "topic", "alter", "a.x", "--config", "retention.ms=-1");
        Assert.Contains("a.x keeps its retention.bytes of 1", altered.Succeeded().Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("quotas: [{user: 'User:billing', producer_byte_rate: 2M}]", "limits nobody: unlike an ACL")]
    [InlineData("quotas: [{user: '*', producer_byte_rate: 2M}]", "use 'user: {default: true}'")]
    [InlineData("quotas: [{user: billing-*, producer_byte_rate: 2M}]", "quotas have no patterns")]
    [InlineData("topics: {a: {replicas: 1, configs: {retention.ms: 3600}}}", "retention.ms=3600 is in milliseconds")]
    [InlineData("configs: {cluster: {message.max.bytes: 10}}", "refuses every record")]
    public async Task Apply_runs_the_checks_of_the_commands(string file, string warning)
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        Assert.Contains(warning, (await node.ApplyAsync(file, "--dry-run")).Succeeded().Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_at_the_same_time_and_across_a_change_of_controllers_keep_the_totals()
    {
        await using SharedCluster cluster = await StartAsync();
        await using KafkaClient admin = cluster.ClientOf(Operator);
        int controller = (await admin.Admin.Quorum.DescribeAsync(Cancellation)).LeaderId;
        await cluster.ApplyAsync(Operator, "policies: {billing.small.: {max-partitions: 20, configs: {retention.ms: {max: 1d}}}}");
        var halfway = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task[] tenants = [.. Enumerable.Range(0, 4).Select(seed => SendAsync(cluster, new Random(seed), halfway))];
        await halfway.Task;
        cluster.Kafka.Kill(controller);
        await Task.WhenAll(tenants);

        TopicMetadata[] topics =
        [
            .. (await admin.Admin.Topics.ListAsync(Cancellation)).Where(static each =>
                each.Name.StartsWith("billing.small.", StringComparison.Ordinal)
            ),
        ];
        Assert.InRange(topics.Sum(static each => each.Partitions.Count), 10, 20);
        var configs = await admin.Admin.Configs.DescribeTopicsAsync(
            [.. topics.Select(static each => each.Name)],
            ["retention.ms"],
            Cancellation
        );
        Assert.All(configs.Values, static entries => Assert.Contains(Assert.Single(entries).Value, (string[])["86400000", "1000"]));
    }

    [Fact]
    public async Task The_doctor_names_a_topic_that_is_older_than_its_policy_and_a_team_that_has_outgrown_its_bytes()
    {
        await using SharedCluster cluster = await StartAsync();
        await cluster.Kafka.CreateTopicAsync("fraud.old", configuration: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await cluster.Kafka.ProduceAsync("fraud.old", "key", new string('x', 5000));
        await cluster.ApplyAsync(
            Operator,
            "teams: {fraud: {prefix: fraud., policy: {max-bytes: 1K, configs: {retention.bytes: {default: 100}}}}}"
        );
        string findings = (await cluster.RunAsync(Operator, "", "doctor", "--json")).Output;
        Assert.Contains("Topic fraud.old violates its policy: retention.bytes is -1 (unlimited)", findings, StringComparison.Ordinal);
        Assert.Contains("policy-outgrown", findings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Usage_shows_a_tenant_its_own_topics_and_remembers_reads_across_restarts()
    {
        await using SharedCluster cluster = await StartAsync();
        foreach (string topic in (string[])["billing.idle", "billing.read", "fraud.secret"])
        {
            await cluster.Kafka.Client.Admin.Topics.CreateAsync([new NewTopic(topic, 1, 3)], cancellation: Cancellation);
            await cluster.Kafka.ProduceAsync(topic, "key", "value");
        }

        JsonNode usage = await cluster.JsonAsync(Billing, "usage");
        Assert.DoesNotContain("fraud", usage.ToJsonString(), StringComparison.Ordinal);
        JsonNode team = Assert.Single(usage["groups"]!.AsArray())!;
        Assert.Equal(
            "billing 2 200 6442450944",
            $"{team["team"]} {team["policy"]!["partitions"]} {team["policy"]!["maxPartitions"]} {team["policy"]!["reservedBytes"]}"
        );
        Assert.All((await cluster.JsonAsync(Billing, "topic", "list")).AsArray(), static topic =>
            Assert.InRange((long)topic!["bytes"]!, 3 * 61, 3 * 100)
        );

        Finished deletion = await cluster.RunAsync(
            Operator,
            "{}",
            "apply",
            "-f",
            "-",
            "--dry-run",
            "--prune",
            "--scope",
            "topic:billing.idle"
        );
        Assert.DoesNotContain("fetcher", deletion.Succeeded().Errors, StringComparison.Ordinal);

        // Two samples later the writes are no longer recent.
        await cluster.Kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.Kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.Kafka.AdvanceAsync(TimeSpan.FromDays(2));
        await cluster.Kafka.NextAsync("billing.read");
        foreach (int node in (int[])[1, 2, 3])
        {
            await cluster.Kafka.StopNodeAsync(node);
            await cluster.Kafka.StartNodeAsync(node);
        }

        JsonNode unused = Assert.Single((await cluster.JsonAsync(Billing, "usage", "--unused", "--idle", "1d"))["topics"]!.AsArray())!;
        Assert.Equal("billing.idle", (string?)unused["name"]);
        Assert.NotNull(unused["lastWriteMs"]);
        Assert.Contains(
            "not since",
            (await cluster.RunAsync(Billing, "", "usage", "billing", "--topics")).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    private static async Task SendAsync(SharedCluster cluster, Random random, TaskCompletionSource halfway)
    {
        await using KafkaClient client = cluster.ClientOf(Billing);
        for (int i = 0; i < 30; i++)
        {
            string topic = $"billing.small.{random.Next(12)}";
            ConfigChange change =
                random.Next(3) == 0
                    ? new("retention.ms", ConfigOperation.Delete, null)
                    : new("retention.ms", ConfigOperation.Set, random.Next(2) == 0 ? "1000" : "-1");
            try
            {
                await (
                    random.Next(3) switch
                    {
                        0 => client.Admin.Topics.CreateAsync([new NewTopic(topic, random.Next(1, 5), 1)], cancellation: Cancellation),
                        1 => client.Admin.Topics.AddPartitionsAsync(topic, random.Next(2, 8), cancellation: Cancellation),
                        _ => client.Admin.Configs.AlterAsync(
                            new ConfigResource(ConfigResourceType.Topic, topic),
                            [change],
                            cancellation: Cancellation
                        ),
                    }
                );
            }
            catch (KafkaException refusal)
                when (refusal.Code is ErrorCode.PolicyViolation or ErrorCode.UnknownTopicOrPartition || refusal.IsRetriable)
            {
                // What counts is the state afterwards.
            }
            finally
            {
                if (i == 3)
                    halfway.TrySetResult();
            }
        }
    }
}

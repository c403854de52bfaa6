using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Cli.Tests.Deployment;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Tests <c>moldau apply</c> and <c>moldau export</c> against real nodes.</summary>
public sealed class ApplyTests(MoldauCli cli)
{
    private static string Example =>
        File.ReadAllText(Path.Combine(RepositoryFolder.Root, "docs", "tasks", "resources.md"))
            .Split("```yaml\n")[1]
            .Split("```")[0]
            .Replace("replicas: 3", "replicas: 1", StringComparison.Ordinal);

    [Fact]
    public async Task The_example_of_the_manual_is_applied_once_and_its_export_gives_another_cluster_the_same()
    {
        await using ManagedNode first = await ManagedNode.StartAsync(),
            second = await ManagedNode.StartAsync();
        string empty = await first.ExportAsync();
        Finished drift = await first.ApplyAsync(Example, "--check");
        Assert.Equal(5, drift.ExitCode);
        Assert.Contains("    password: {env: BILLING_PASSWORD}", drift.Lines);
        Assert.Equal("Plan: 14 to create, 2 to update, 0 to delete.", (await first.PlanAsync(Example, "--dry-run"))[^1]);
        Assert.Equal(empty, await first.ExportAsync());

        Assert.Equal(drift.Lines.Append("Applied."), await first.PlanAsync(Example));
        AssertNoChanges(await first.PlanAsync(Example, "--check", "--prune", "--scope", "*"));
        string export = await first.ExportAsync();
        Assert.DoesNotContain(ManagedNode.Password, export + drift.Output, StringComparison.Ordinal);
        AssertNoChanges(await first.PlanAsync(export, "--check", "--prune", "--scope", "*"));
        await second.PlanAsync(export);
        Assert.Equal(export, await second.ExportAsync());

        Assert.Empty(await ResourceSchema.ProblemsAsync(YamlFile.Parse(export)[0]));
        JsonNode schema = JsonNode.Parse(await first.ExportAsync("--json-schema"))!;
        await second.PlanAsync("registry: {compatibility: full}");
        // A mirror needs a source, which MirrorCommandTests has, and a connector needs a worker. TeamTests exports teams as policies.
        Assert.Equal(
            KeysOf(schema["properties"]).Except(["connectors", "mirrors", "policies", "teams"]),
            KeysOf(JsonNode.Parse(await second.ExportAsync("--json", "--pin")))
        );

        await first.PlanAsync("{}", "--prune", "--scope", "*", "--yes");
        Assert.Equal(empty, await first.ExportAsync());
    }

    [Fact]
    public async Task A_dead_letter_topic_gets_a_warning_unless_the_plan_makes_it_work()
    {
        const string Group = "configs: {groups: {billing: {errors.deadletterqueue.topic.name: dlq.billing}}}\n";
        await using ManagedNode node = await ManagedNode.StartAsync();
        Finished disabled = await node.ApplyAsync(Group + "topics: {dlq.billing: {partitions: 1}}", "--dry-run");
        Assert.Contains("the dead letter topic does not work yet", disabled.Succeeded().Errors, StringComparison.Ordinal);
        Finished enabled = await node.ApplyAsync(
            Group + "topics: {dlq.billing: {partitions: 1, configs: {errors.deadletterqueue.group.enable: true}}}"
        );
        Assert.DoesNotContain("dead letter", enabled.Succeeded().Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_line_gives_a_share_group_its_dead_letter_topic_which_keeps_its_configs_and_receipts()
    {
        const string Group = "configs: {groups: {billing: {dead-letters: dlq.billing}}}\n";
        await using ManagedNode node = await ManagedNode.StartAsync();
        Assert.DoesNotContain("dead letter", (await node.ApplyAsync(Group)).Succeeded().Errors, StringComparison.Ordinal);
        await node.PlanAsync(Group + "topics: {dlq.billing: {configs: {retention.ms: -1}}, dlq.billing.redriven: }");
        AssertNoChanges(await node.PlanAsync(Group, "--check", "--prune", "--scope", "*"));
        string export = await node.ExportAsync();
        Assert.All(["topic.name: dlq.billing", "copy.record.enable: true", "group.enable: true", "retention.ms: -1"], line =>
            Assert.Contains(line, export, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Nothing_changes_if_the_cluster_would_refuse_one_change()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        await node.PlanAsync(
            """
            topics: {old: {partitions: 2}, wide: }
            schemas: {a: {versions: [{type: avro, schema: '"long"'}]}}
            """
        );
        string before = await node.ExportAsync();
        Finished refused = await node.ApplyAsync(
            """
            topics:
              fine:
              old: {partitions: 1}
              wide: {replicas: 2}
              new:
                configs:
                  retention.sm: 5
              a.b:
              a_b:
            users:
              carol: {password: {env: NOT_SET}}
            quotas:
            - {ip: 10.0.0.1, producer_byte_rate: 5}
            schemas:
              a: {versions: [{type: avro, schema: '"boolean"'}]}
              b: {versions: [{type: avro, schema: '{"type": "recrod"}'}]}
            tables:
              absent: {to: /lake/absent}
            """
        );
        Assert.Equal(3, refused.ExitCode);
        int[] lines =
        [
            .. refused.Errors.Split("-, line ")[1..].Select(static rest => int.Parse(rest[..rest.IndexOf(':')])).Distinct().Order(),
        ];
        Assert.Equal([3, 4, 7, 9, 11, 13, 15, 16, 18], lines);
        Assert.Contains("'retention.ms'", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(before, await node.ExportAsync());
    }

    [Fact]
    public async Task Changes_that_destroy_records_or_move_keys_need_consent()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        static string Topics(params string[] all) =>
            $"topics: {{{string.Join(", ", all.Select(static (each, i) => $"t{i}: {{{each}}}"))}}}";
        await node.PlanAsync(
            Topics("", "", "", "configs: {retention.ms: -1}", "configs: {retention.ms: 5}", "configs: {cleanup.policy: compact}", "")
        );
        string before = await node.ExportAsync(),
            file =
                Topics(
                    "partitions: 2",
                    "configs: {retention.ms: 5}",
                    "configs: {retention.bytes: 9999999999}",
                    "",
                    "",
                    "",
                    "configs: {retention.ms: -1}"
                ) + "\nconfigs: {cluster: {log.retention.ms: 1000}}";
        Finished refused = await node.ApplyAsync(file, "--json");
        Assert.Equal(2, refused.ExitCode);
        JsonElement[] changes = [.. JsonElement.Parse(refused.Output).GetProperty("changes").EnumerateArray()];
        Assert.Equal(8, changes.Length);
        Assert.Equal(
            ["t0", "t1", "t2", "t3", "t5", "cluster"],
            changes
                .Where(static each => each.GetProperty("risks").GetArrayLength() > 0)
                .Select(static each => each.GetProperty("name").GetString())
        );
        Assert.Equal(before, await node.ExportAsync());
        await node.PlanAsync(file, "--yes");
        AssertNoChanges(await node.PlanAsync(file));
    }

    [Fact]
    public async Task Pruning_deletes_only_within_its_scope()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        static string Team(string name) =>
            $$$"""
                topics: {'{{{name}}}-log': , '{{{name}}}-changelog': }
                users: {'{{{name}}}-app': {password: {env: BILLING_PASSWORD}} }
                acls: [{principal: a-app, allow: read, resource: 'topic:{{{name}}}-*'}]
                roles: {'{{{name}}}-readers': a-app}
                quotas: [{user: '{{{name}}}-app', producer_byte_rate: 5}]
                ---

                """;
        await node.PlanAsync(Team("a") + Team("b") + "acls: [{principal: a-app, allow: describe, resource: cluster}]");
        string others = await node.ExportAsync("--scope", "*", "--scope", "!a-*");
        AssertNoChanges(await node.PlanAsync("{}"));
        Assert.Equal(2, (await node.ApplyAsync("{}", "--prune", "--yes")).ExitCode);
        string[] plan = await node.PlanAsync("{}", "--prune", "--scope", "a-*", "--scope", "!*-changelog", "--yes");
        Assert.Equal(
            [
                "- topic a-log",
                "- quota user a-app",
                "- user a-app (SCRAM-SHA-512)",
                "- role a-readers: User:a-app",
                "- acl allow User:a-app read topic:a-*",
            ],
            plan.Where(static line => line.StartsWith('-'))
        );
        Assert.Equal(others, await node.ExportAsync("--scope", "*", "--scope", "!a-*"));
        Assert.Equal("topics:\n  a-changelog:\n    partitions: 1\n    replicas: 1\n", await node.ExportAsync("--scope", "a-*"));
    }

    [Fact]
    public async Task An_ACL_that_locks_the_caller_out_needs_consent()
    {
        await using ManagedNode node = await ManagedNode.StartAsync(isSuperUser: false);
        const string Other = "acls: [{principal: other, allow: describe, resource: cluster}]\n",
            Own = "---\nacls: [{principal: Role:admins, allow: all, resource: cluster}]\n",
            Member = "roles: {admins: ANONYMOUS}";
        Assert.Equal(2, (await node.ApplyAsync(Other)).ExitCode);
        await node.PlanAsync(Other + Own + Member);
        Finished refused = await node.ApplyAsync(Other + Own, "--prune", "--scope", "role:*");
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("you (User:ANONYMOUS) may lose alter", refused.Output, StringComparison.Ordinal);
        Assert.Equal(2, (await node.ApplyAsync(Member, "--prune", "--scope", "acl:*")).ExitCode);
        Assert.Contains("- acl allow User:other describe cluster", await node.PlanAsync(Own + Member, "--prune", "--scope", "acl:*"));
    }

    [Fact]
    public async Task An_existing_password_is_read_and_written_only_on_request()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Absent = "users: {billing: {password: {env: NOT_SET}}}",
            Present = "users: {billing: {password: {env: BILLING_PASSWORD}}}";
        await node.PlanAsync(Present);
        AssertNoChanges(await node.PlanAsync(Absent));
        Assert.Equal(3, (await node.ApplyAsync(Absent, "--update-secrets")).ExitCode);
        Assert.Contains("~ user billing (SCRAM-SHA-512)", await node.PlanAsync(Present, "--update-secrets"));
    }

    [Fact]
    public async Task Names_and_values_keep_their_text_and_other_spellings_are_no_drift()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Odd = """
            Topics:
              no: {Configs: {Min.Cleanable.Dirty.Ratio: 0.10, cleanup.policy: [compact, delete], preallocate: FALSE}}
              1.10:
            acls: [{principal: 'CN=a, O=b', allow: DescribeConfigs, resource: 'group:odd*', pattern: literal}]
            ---
            acls: [{principal: a, deny: read, resource: 'group:a,b', pattern: prefixed}]
            """;
        await node.PlanAsync(Odd);
        string export = await node.ExportAsync();
        AssertNoChanges(await node.PlanAsync(Odd));
        AssertNoChanges(await node.PlanAsync(export, "--prune", "--scope", "*"));
        Assert.All(["'no':", "'1.10':", "pattern: literal"], text => Assert.Contains(text, export, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_folder_of_Strimzi_is_applied_as_it_is()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        Write("secrets/logins/app", "pass\r\n");
        Write("k8s/.git/ignored.yaml", "[");
        Write("k8s/cluster.yaml", "apiVersion: kafka.strimzi.io/v1\nkind: Kafka");
        Write(
            "k8s/team/all.YML",
            """
            apiVersion: kafka.strimzi.io/v1beta2
            kind: KafkaTopic
            metadata: {name: orders, labels: {strimzi.io/cluster: prod}}
            spec: {topicName: Orders_EU, partitions: 2, replicas: 1, config: {retention.ms: 7200000}}
            ---
            apiVersion: v1
            kind: List
            items:
            - apiVersion: kafka.strimzi.io/v1
              kind: KafkaUser
              metadata: {name: app}
              spec:
                authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: logins, key: app}}}}
              status: {username: app}
            - apiVersion: kafka.strimzi.io/v1
              kind: KafkaUser
              metadata: {name: job}
              spec:
                authentication: {type: tls}
                authorization:
                  type: simple
                  acls:
                  - {resource: {type: transactionalId, name: job-, patternType: prefix}, operations: [Write]}
                  - {resource: {type: cluster}, operation: IdempotentWrite, type: deny, host: 10.0.0.1}
                quotas: {producerByteRate: 1024}
            """
        );
        Finished run = (await node.RunAsync(null, "apply", "-f", node.PathOf("k8s"), "--secrets", node.PathOf("secrets"))).Succeeded();
        Assert.Contains("skipped a Kafka", run.Errors, StringComparison.Ordinal);
        Assert.Equal(
            [
                "+ topic Orders_EU",
                "+ quota user CN=job",
                "+ user app (SCRAM-SHA-512)",
                "+ acl deny User:CN=job idempotent-write cluster from 10.0.0.1",
                "+ acl allow User:CN=job write transactional-id:job-*",
            ],
            run.Lines.Where(static line => line.StartsWith('+'))
        );

        const string Unmanaged =
            "{apiVersion: v1, kind: KafkaTopic, metadata: {name: Orders_EU, annotations: {strimzi.io/managed: 'false'}}}";
        AssertNoChanges(await node.PlanAsync(Unmanaged + "\n---\n{}", "--prune", "--scope", "topic:*"));

        void Write(string name, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(node.PathOf(name))!);
            File.WriteAllText(node.PathOf(name), text);
        }
    }

    [Fact]
    public async Task Subjects_are_registered_after_those_that_they_refer_to_and_tables_change_in_place()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        static string FileWith(string table) =>
            $$"""
                topics: {people: }
                tables: {people: {to: /lake/people, value-schema: '{"type": "object", "properties": {"a": {"type": "string"} } }', {{table}} } }
                schemas:
                  person:
                    versions:
                    - type: avro
                      schema: '{"type": "record", "name": "Person", "fields": [{"name": "home", "type": "Address"}]}'
                      references: [{name: Address, subject: address, version: 1}]
                  address:
                    versions: [{type: avro, schema: '{"type": "record", "name": "Address", "fields": []}'}]
                """;
        foreach (string table in (string[])["", "paused: true, owner: etl", "paused: false"])
        {
            Assert.Equal("Applied.", (await node.PlanAsync(FileWith(table)))[^1]);
            AssertNoChanges(await node.PlanAsync(FileWith(table)));
        }

        AssertNoChanges(await node.PlanAsync(await node.ExportAsync()));
        Assert.Equal(3, (await node.ApplyAsync(FileWith("mode: latest"))).ExitCode);
        await node.PlanAsync("{}", "--prune", "--scope", "schema:*", "--yes");
        Assert.DoesNotContain("schemas:", await node.ExportAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task More_topics_than_one_request_may_create_are_planned()
    {
        string prefix = MoldauCli.NewName("many");
        string file = "topics:\n" + string.Concat(Enumerable.Range(0, 5000).Select(i => $"  {prefix}-{i}: {{partitions: 6}}\n"));
        Finished run = await cli.RunWithInputAsync(file, "apply", "-f", "-", "--dry-run");
        Assert.Equal("Plan: 5000 to create, 0 to update, 0 to delete.", run.Succeeded().Lines[^1]);
    }

    [Fact]
    public async Task A_development_cluster_starts_with_the_example()
    {
        string file = cli.PathOf(MoldauCli.NewName("file"));
        File.WriteAllText(file, "cluster: production\n" + Example.Replace("replicas: 1", "replicas: 3", StringComparison.Ordinal));
        string address = $"127.0.0.1:{FreePorts.NextForDev(1)}";
        await DevCluster.RunAsync(["dev", "--data", $"{file}-data", "--listen", address, "-f", file], async _ =>
            Assert.Contains(
                "  orders:\n    partitions: 12\n    replicas: 1\n",
                (await cli.RunAsync("export", "--bootstrap", address)).Succeeded().Output,
                StringComparison.Ordinal
            )
        );
    }

    private static void AssertNoChanges(string[] plan) => Assert.Equal(["No changes."], plan);

    private static IEnumerable<string> KeysOf(JsonNode? map) =>
        map!.AsObject().Select(static each => each.Key).Order(StringComparer.Ordinal);
}

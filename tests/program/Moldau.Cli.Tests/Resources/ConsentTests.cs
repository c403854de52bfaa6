using System.Text.Json;
using Moldau.Declarative.Planning;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Tests that <c>moldau apply</c> changes only the cluster, and deletes only the resources, that the operator has meant.</summary>
public sealed class ConsentTests
{
    private static readonly string[] PruneAll = ["--prune", "--scope", "*"],
        PruneBilling = ["--prune", "--scope", "billing-*"];

    [Fact]
    [Trait("category", "long")]
    public async Task Files_and_consent_are_tied_to_one_cluster_and_one_plan()
    {
        await using ManagedNode staging = await ManagedNode.StartAsync(),
            prod = await ManagedNode.StartAsync();
        const string Before = "topics: {old: , kept: }",
            After = "topics: {kept: }",
            Shorter = "topics: {kept: {configs: {retention.ms: 5}}}";
        string heading = (await staging.PlanAsync(Before))[0],
            pinned = await staging.ExportAsync("--pin"),
            id = pinned.Split('\n')[0]["cluster: ".Length..].Trim('\'');
        Assert.Equal($"Cluster: {id} at {staging.Node.Setup.Bootstrap}", heading);
        Assert.Contains(heading, (await staging.ApplyAsync(pinned, "--check")).Succeeded().Errors, StringComparison.Ordinal);
        Finished elsewhere = await prod.ApplyAsync(pinned, "--yes");
        Assert.Equal((3, ""), (elsewhere.ExitCode, elsewhere.Output));
        Assert.Contains($"the file is for the cluster {id}", elsewhere.Errors, StringComparison.Ordinal);
        Assert.Contains("+ topic old", await prod.PlanAsync(Before));

        Finished asked = await staging.ApplyAsync(After, [.. PruneAll, "--json"]);
        string code = JsonElement.Parse(asked.Output).GetProperty("consent").GetString()!;
        Assert.Equal(2, asked.ExitCode);
        Assert.Contains($"--consent {code}", asked.Errors, StringComparison.Ordinal);
        string[] consent = [.. PruneAll, "--consent", code];
        Assert.Equal(2, (await prod.ApplyAsync(After, consent)).ExitCode);
        Assert.Equal(2, (await staging.ApplyAsync(Shorter, consent)).ExitCode);
        Assert.Contains("- topic old", await staging.PlanAsync(After, consent));

        // Consent that is left over does no harm, and does not cover a new topic of the same name.
        await staging.PlanAsync(Before, consent);
        Assert.Equal(2, (await staging.ApplyAsync(After, consent)).ExitCode);
        Assert.Equal(pinned, await staging.ExportAsync("--pin"));
    }

    [Fact]
    public async Task An_old_code_destroys_nothing_that_was_created_later()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Subject = "{versions: [{type: avro, schema: '\"long\"'}]}",
            Kept = $"topics: {{kept: }}\nschemas: {{kept: {Subject}}}\n",
            All =
                $$"""
                    {{Kept}}---
                    users: {billing-app: {password: {env: BILLING_PASSWORD} } }
                    schemas: {billing-key: {{Subject}} }
                    tables: {billing-lake: {topic: kept, to: /lake/billing} }
                    acls: [{principal: shipping, allow: read, resource: 'topic:billing-invoices'}]
                    """;
        string[] kinds = ["user", "schema", "table", "acl"];
        Task<string[]> CodesAsync() => Task.WhenAll(kinds.Select(kind => CodeAsync(node, Kept, "--prune", $"--scope={kind}:billing-*")));
        await node.PlanAsync(All);
        string[] old = await CodesAsync();
        foreach ((string kind, string code) in kinds.Zip(old))
            Assert.Single(Deletions(await node.PlanAsync(Kept, "--prune", $"--scope={kind}:billing-*", "--consent", code)));

        // The subject then returns with the same version and, as the other one has that schema too, with the same id.
        using var http = new HttpClient();
        var subject = new Uri($"{node.Registry}/subjects/billing-key?permanent=true");
        (await http.DeleteAsync(subject, TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();
        await node.PlanAsync(All);
        Assert.Empty(old.Intersect(await CodesAsync()));

        const string Shorter = "configs: {cluster: {log.retention.ms: 5}}";
        string before = await CodeAsync(node, Shorter);
        await node.PlanAsync("topics: {newer: }");
        Assert.Equal(2, (await node.ApplyAsync(Shorter, "--consent", before)).ExitCode);
    }

    [Fact]
    public async Task The_code_that_has_deleted_a_topic_does_not_delete_it_again_after_its_restore()
    {
        await using ManagedNode node = await ManagedNode.StartAsync(hasBackup: true);
        const string Kept = "topics: {kept: }";
        await node.PlanAsync("topics: {kept: , billing-invoices: }");
        string[] job = [.. PruneBilling, "--consent", await CodeAsync(node, Kept, PruneBilling)];
        Assert.Single(Deletions(await node.PlanAsync(Kept, job)));
        (await node.RunAsync(null, "topic", "restore", "billing-invoices")).Succeeded();

        Assert.Equal(2, (await node.ApplyAsync(Kept, job)).ExitCode);
    }

    [Fact]
    public async Task The_code_that_has_lowered_a_retention_does_not_lower_it_again()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        (string Longer, string Shorter)[] files =
        [
            ("topics: {a: {configs: {retention.ms: 9}}}", "topics: {a: {configs: {retention.ms: 5}}}"),
            ("topics: {b: }", "topics: {b: {configs: {retention.ms: 5}}}"),
            ("configs: {cluster: {log.retention.ms: -1}}", "configs: {cluster: {log.retention.ms: 5}}"),
        ];
        foreach ((string longer, string shorter) in files)
        {
            await node.PlanAsync(longer);
            string code = await CodeAsync(node, shorter);
            await node.PlanAsync(shorter, "--consent", code);
            await node.PlanAsync(longer);

            Assert.Equal(2, (await node.ApplyAsync(shorter, "--consent", code)).ExitCode);
        }
    }

    [Fact]
    public void A_plan_that_deletes_something_without_an_id_has_no_code()
    {
        var change = new ResourceChange(ChangeAction.Delete, "user", "alice") { Id = null, Risks = ["its password cannot be restored"] };
        var plan = new ResourcePlan("cluster", [new PlanStep([change], static () => Task.CompletedTask)], []);
        Assert.Null(plan.Consent);
        Assert.Contains(plan.Lines(), static line => line.StartsWith("Consent: no code, because", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_KafkaUser_owns_its_ACLs_and_quotas()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        const string Invoices = "{resource: {type: topic, name: billing-invoices}, operation: Read}",
            Parcels = "{resource: {type: topic, name: parcels}, operation: Write}",
            Topic = "{apiVersion: v1, kind: KafkaTopic, metadata: {name: billing-invoices}}",
            Paused = ", annotations: {strimzi.io/pause-reconciliation: 'true'}";
        static string User(string name, string acls, string metadata = "", string spec = "") =>
            $$"""
                ---
                apiVersion: kafka.strimzi.io/v1
                kind: KafkaUser
                metadata: {name: {{name}}{{metadata}} }
                spec: {authentication: {type: tls}, authorization: {type: simple, acls: [{{acls}}]}{{spec}} }

                """;
        string shipping = User("shipping", $"{Invoices}, {Parcels}", spec: ", quotas: {producerByteRate: 5}");
        await node.PlanAsync($"{Topic}\n{shipping}{User("billing-app", Parcels)}");

        // Billing removes its user. Neither in Strimzi's files nor in Moldau's does it take shipping's ACL unasked.
        Assert.Equal(
            ["- acl allow User:CN=billing-app write topic:parcels"],
            Deletions(await node.PlanAsync(Topic, [.. PruneBilling, "--yes"]))
        );
        Finished own = await node.ApplyAsync("topics: {billing-invoices: }", PruneBilling);
        Assert.Equal(2, own.ExitCode);
        Assert.Equal(["- acl allow User:CN=shipping read topic:billing-invoices"], Deletions(own.Lines));
        Assert.Equal(["No changes."], await node.PlanAsync(shipping, "--check"));

        Assert.Equal(["No changes."], await node.PlanAsync($"{Topic}\n{User("shipping", "", Paused)}", PruneAll));
        Assert.Equal(5, (await node.ApplyAsync(User("shipping", Parcels), "--check")).ExitCode);
        Assert.Empty(Deletions(await node.PlanAsync(User("shipping", Parcels), "--prune", "--scope", "ship*", "--scope", "!CN=shipping")));
        Assert.Equal(
            ["- quota user CN=shipping", "- acl allow User:CN=shipping read topic:billing-invoices"],
            Deletions(await node.PlanAsync(User("shipping", Parcels)))
        );
        await node.PlanAsync("{apiVersion: v1, kind: KafkaUser, metadata: {name: shipping}, spec: {authentication: {type: tls}}}");
        Assert.DoesNotContain("acls:", await node.ExportAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ACLs_with_unusual_names_are_added_exported_and_declared()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        async Task<string> AddAsync(params string[] words) => (await node.RunAsync(null, ["acl", "add", .. words])).Succeeded().Errors;
        Assert.Empty(await AddAsync("CN=Doe, Jane", "read", "group:app[0]", "transactional-id:{tenant} db:1*"));
        Assert.Contains("not a list", await AddAsync("a", "write", "transactional-id:Source: (Map, Sink)*"), StringComparison.Ordinal);
        Assert.Contains("brackets", await AddAsync("User:CN=Doe, Jane", "read", "group:app[1]", "--deny"), StringComparison.Ordinal);
        Assert.Equal(2, (await node.RunAsync(null, "acl", "add", "Doe, Jane", "read", "topic:a", "--deny")).ExitCode);
        Assert.Empty(await AddAsync("Doe, Jane", "read", "group:a*b,c", "--deny", "--literal"));
        (await node.RunAsync(null, "role", "assign", "readers", "Doe, Jane", "app[0]", "--literal")).Succeeded();

        Finished again = (await node.ApplyAsync(await node.ExportAsync(), [.. PruneAll, "--check"])).Succeeded();
        Assert.DoesNotContain("warning", again.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Topics_of_tools_are_exported_and_pruned_only_by_name_and_paused_ones_stay_as_they_are()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        static string Topic(string retention, string annotations = "") =>
            $$"""
                apiVersion: kafka.strimzi.io/v1
                kind: KafkaTopic
                metadata: {name: orders, annotations: { {{annotations}} } }
                spec: {config: {retention.ms: {{retention}}, max.compaction.lag.ms: 9.223372036854776e+18} }
                """;
        await node.PlanAsync(
            $"{Topic("6.048e+08")}\n---\n{{apiVersion: v1, kind: KafkaTopic, metadata: {{name: a}}, spec: {{topicName: __beat}}}}"
        );
        string export = await node.ExportAsync();
        Assert.All(["'__beat':", "retention.ms: 604800000\n", $"max.compaction.lag.ms: '{long.MaxValue}'"], text =>
            Assert.Contains(text, export, StringComparison.Ordinal)
        );
        Assert.Equal(["No changes."], await node.PlanAsync(Topic("1", "strimzi.io/pause-reconciliation: 'true'"), PruneAll));
        Assert.Equal(["- topic __beat"], Deletions(await node.PlanAsync(Topic("604800000"), [.. PruneAll, "--scope", "__*", "--yes"])));
    }

    [Fact]
    [Trait("category", "long")]
    public async Task The_global_level_is_exported_and_a_reverted_schema_is_drift()
    {
        await using ManagedNode node = await ManagedNode.StartAsync();
        static string Versions(params string[] types) =>
            $"schemas: {{a: {{versions: [{string.Join(", ", types.Select(static type => $"{{type: avro, schema: '\"{type}\"'}}"))}]}}}}";
        await node.PlanAsync(Versions("long"));
        await node.PlanAsync($"registry: {{compatibility: none}}\n{Versions("long", "boolean")}");
        Assert.StartsWith("registry:\n  compatibility: none\n", await node.ExportAsync(), StringComparison.Ordinal);

        Finished drift = await node.ApplyAsync(Versions("long"), "--check");
        Assert.Equal(5, drift.ExitCode);
        Assert.StartsWith("? schema a: its latest version is 2", drift.Output, StringComparison.Ordinal);
        Assert.Equal(0, (await node.ApplyAsync(Versions("long"))).ExitCode);
        Assert.Empty(Deletions(await node.PlanAsync(Versions("long"), "--prune", "--scope", "a", "--yes")));
        Assert.Equal(
            ["- schema a (version 2)"],
            Deletions(await node.PlanAsync(Versions("long"), "--prune", "--scope", "schema:a", "--yes"))
        );
        Assert.Equal(["No changes."], await node.PlanAsync(Versions("long"), "--check"));
    }

    private static async Task<string> CodeAsync(ManagedNode node, string file, params string[] options) =>
        JsonElement
            .Parse((await node.ApplyAsync(file, [.. options, "--dry-run", "--json"])).Succeeded().Output)
            .GetProperty("consent")
            .GetString()!;

    private static string[] Deletions(string[] plan) => Array.FindAll(plan, static line => line.StartsWith('-'));
}

using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Fixtures.Certificates;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Tests;

/// <summary>Tests the findings on the overview, and that they agree with the shipped alerts.</summary>
public sealed partial class OverviewAlertTests : IDisposable
{
    private const string Password = "the password";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private static readonly AlertRule[] Rules =
    [
        .. typeof(SharedAlerts).GetProperties().Select(static each => (AlertRule)each.GetValue(null)!),
    ];

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-alerts-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void Conditions_and_summaries_are_those_of_the_shipped_rules()
    {
        Match[] shipped = [.. ShippedRule().Matches(Read("deploy/monitoring/alerts.yml")).Cast<Match>()];
        foreach (AlertRule rule in Rules)
        {
            Match found = Assert.Single(shipped, each => each.Groups["name"].Value == rule.Name);
            string expression = found.Groups["expression"].Value,
                left = $"{rule.Measure} {rule.Comparison} ";
            Assert.StartsWith(left, expression, StringComparison.Ordinal);
            double threshold = expression[left.Length..]
                .Split('*')
                .Aggregate(1.0, static (product, factor) => product * double.Parse(factor, CultureInfo.InvariantCulture));
            Assert.Equal(threshold, rule.Threshold);
            Assert.Equal(found.Groups["summary"].Value, rule.Summary);
        }
    }

    [Fact]
    public void The_manual_of_the_doctor_names_each_rule_and_each_shipped_alert()
    {
        string manual = Read("docs/reference/doctor-rules.md");
        foreach (Match rule in ShippedRule().Matches(Read("deploy/monitoring/alerts.yml")).Cast<Match>())
            Assert.Contains($"`{rule.Groups["name"].Value}`", manual, StringComparison.Ordinal);
        Assert.All(typeof(RuleNames).GetFields(), rule =>
            Assert.Contains($"\n| `{rule.GetValue(null)}` ", manual, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_overview_of_a_node_warns_each_visitor_as_far_as_his_permissions_go()
    {
        const string Expiring = "The certificate of listener SSL on broker 1 is valid for 3 days";
        int console = FreePorts.NextPair();
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            NodeWithExpiringCertificate(console),
            Cancellation
        );
        await using KafkaClient client = KafkaClient.Create(node.Setup.Bootstrap);
        await FillAsync(client);

        using var eve = new Browser($"http://127.0.0.1:{console}/", "eve");
        await eve.LogInAsync(Password);
        string refused = await eve.PageAsync("");
        Assert.Contains("You may not see the state of the cluster", refused, StringComparison.Ordinal);
        Assert.DoesNotContain("certificate", refused, StringComparison.Ordinal);

        using var bob = new Browser($"http://127.0.0.1:{console}/", "bob");
        await bob.LogInAsync(Password);
        string page = await OverviewWithAsync(bob, "Group billing is 3 h behind on orders-0: it has no members.");
        Assert.Matches("""<details id="findings"><summary[^>]*>▲ The cluster needs attention\. <span>\d+ findings: [^<]*warning""", page);
        Assert.DoesNotContain("The cluster is healthy", page, StringComparison.Ordinal);
        Assert.Contains("<a href=\"group?id=billing\">", page, StringComparison.Ordinal);
        Assert.DoesNotContain("forbidden", page, StringComparison.Ordinal);
        Assert.Contains("<code>moldau group delete billing</code>", page, StringComparison.Ordinal);
        Assert.Contains($"{Expiring}. <a href=\"broker?id=1\">", page, StringComparison.Ordinal);
        Assert.Contains("Issue a new one and replace the file", page, StringComparison.Ordinal);
    }

    private NodeSetup NodeWithExpiringCertificate(int console)
    {
        NodeSetup setup = LoginListener.NodeWith(
            Path.Combine(folder, "node"),
            console,
            "PLAIN",
            $"plain.PlainLoginModule required user_bob=\"{Password}\" user_eve=\"{Password}\""
        );
        string keystore = Path.Combine(folder, "node.pem"),
            listener = $",SSL://127.0.0.1:{FreePorts.NextPair()}";
        using X509Certificate2 certificate = new TestAuthority().Issue("CN=node", ["127.0.0.1"], until: DateTimeOffset.UtcNow.AddHours(84));
        File.WriteAllText(keystore, TestAuthority.KeyStorePem(certificate));
        var settings = new Dictionary<string, string>(setup.Settings) { ["listener.name.ssl.ssl.keystore.location"] = keystore };
        settings["listeners"] += listener;
        settings["advertised.listeners"] += listener;
        settings["listener.security.protocol.map"] += ",SSL:SSL";
        return setup with { Settings = settings };
    }

    // Two groups are behind. Bob may describe the cluster and one of them, and read their topic.
    private static async Task FillAsync(KafkaClient client)
    {
        AdminClient admin = client.Admin;
        await admin.Acls.CreateAsync([
            new AclEntry(ResourceType.Cluster, AclEntry.ClusterName, "User:bob", AclOperation.Describe),
            new AclEntry(ResourceType.Group, "billing", "User:bob", AclOperation.Describe),
            new AclEntry(ResourceType.Topic, "orders", "User:bob", AclOperation.Read),
        ]);
        (await admin.Topics.CreateAsync([new NewTopic("orders", 1)]))[0].ThrowIfFailed();
        await using (var producer = new Producer(client))
        {
            await producer.ProduceAsync(
                new ProducerRecord("orders", "an order"u8.ToArray()) { Timestamp = DateTimeOffset.UtcNow.AddMinutes(-200) }
            );
        }

        foreach (string group in new[] { "billing", "forbidden" })
            await admin.Groups.AlterOffsetsAsync(group, [new CommittedOffset(new TopicPartition("orders", 0), 0)]);
    }

    // The doctor runs in the background, and is too late for the first pages.
    private static async Task<string> OverviewWithAsync(Browser browser, string text)
    {
        long begun = TimeProvider.System.GetTimestamp();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (true)
        {
            string page = await browser.PageAsync("");
            if (page.Contains(text, StringComparison.Ordinal))
                return page;
            Assert.True(TimeProvider.System.GetElapsedTime(begun) < Patience, page);
            await pace.WaitForNextTickAsync(Cancellation);
        }
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(RepositoryFolder.Root, path)).ReplaceLineEndings("\n");

    [GeneratedRegex(
        """- alert: (?<name>\w+)\n.*?expr: (?<expression>[^\n]+)\n.*?summary: "(?<summary>[^\n]+)"\n""",
        RegexOptions.Singleline
    )]
    private static partial Regex ShippedRule();
}

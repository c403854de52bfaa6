using System.IO.Compression;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;

namespace Moldau.Operations.Diagnosing;

/// <summary>
/// Collects the files for a bug report. None has a secret, or anything of a record: no key, and no metadata of an offset.
/// </summary>
internal static partial class SupportBundle
{
    private const string Hidden = "(hidden)";
    private const int TopicsPerRequest = 100;

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>Returns the texts by their names. What cannot be read is named in <c>about.json</c>.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> CollectAsync(IClusterAccess cluster, Evidence evidence)
    {
        var probe = new Probe(cluster, evidence.Status);
        Dictionary<string, string> files = new()
        {
            ["findings.json"] = Text(Doctor.Diagnose(evidence with { Options = evidence.Options with { NamesKeys = false } }).ToJson()),
            ["cluster.json"] = Text(BundledState.Cluster(evidence.Status)),
            ["partitions.json"] = Text(BundledState.Partitions(evidence)),
            ["groups.json"] = Text(BundledState.Groups(evidence)),
            ["transactions.json"] = Text(BundledState.Transactions(evidence)),
            ["topic-configuration.json"] = Text(await TopicsAsync(probe)),
        };
        foreach (int broker in probe.Reached.Brokers.Select(static each => each.Id))
        {
            if (
                await probe.TryAsync($"the configuration of broker {broker}", () => BrokerSettings.EntriesAsync(cluster, broker)) is
                { } entries
            )
                files[$"broker-{broker}/configuration.json"] = Text(Settings(entries));
        }

        // The settings have keys of the store, which the configuration above hides.
        const InsightParts Parts = InsightParts.All & ~InsightParts.Settings;
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, probe.Reached, Parts, cluster.Timeout);
        foreach (string gap in insight.Gaps)
            probe.Skip("events, clients and metrics", gap);
        foreach (NodeReport report in insight.Reports)
        {
            files[$"broker-{report.Node}/metrics.txt"] = report.Metrics ?? "";
            files[$"broker-{report.Node}/events-and-clients.json"] = JsonSerializer.Serialize(
                report with
                {
                    Metrics = null,
                },
                BundleJson.Default.NodeReport
            );
        }

        files["about.json"] = Text(About(probe));
        return files;
    }

    /// <summary>Writes files as a ZIP archive.</summary>
    public static void Write(Stream target, IReadOnlyDictionary<string, string> files)
    {
        using var archive = new ZipArchive(target, ZipArchiveMode.Create, leaveOpen: true);
        foreach ((string name, string text) in files)
        {
            using var writer = new StreamWriter(archive.CreateEntry(name).Open());
            writer.Write(text);
        }
    }

    /// <summary>
    /// Returns the settings that were set. Brokers hide what they know to be secret; names and values that look so are hidden too.
    /// </summary>
    internal static JsonObject Settings(IEnumerable<ConfigEntry> entries) =>
        new(
            from entry in entries
            where entry.Source != ConfigSource.Default
            let value = entry.IsSensitive || SecretName().IsMatch(entry.Name) ? Hidden : SecretInValue().Replace(entry.Value ?? "", Hidden)
            select KeyValuePair.Create(entry.Name, (JsonNode?)value)
        );

    private static async Task<JsonObject> TopicsAsync(Probe probe)
    {
        JsonObject topics = [];
        foreach (string[] names in probe.Status.View.Topics.Select(static topic => topic.Name).Chunk(TopicsPerRequest))
        {
            // No keys stand for all keys.
            IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>? found = await probe.TryAsync("the configuration of topics", () =>
                probe.Cluster.Admin.Configs.DescribeTopicsAsync(names, [], probe.Cluster.Cancellation)
            );
            if (found is null)
                break;
            foreach ((string topic, IReadOnlyList<ConfigEntry> entries) in found)
                topics[topic] = Settings(entries);
        }

        return topics;
    }

    private static JsonObject About(Probe probe) =>
        new()
        {
            ["time"] = $"{Numbers.Time(probe.NowMs)} UTC",
            ["version"] = typeof(KafkaClient).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion,
            ["missing"] = JsonArrays.Of(probe.Gaps.Select(static gap => $"{gap.What}: {gap.Why}")),
        };

    private static string Text(JsonNode node) => node.ToJsonString(Indented);

    [GeneratedRegex(@"passw|passphrase|pwd|secret|jaas|credential|(key|token|headers|pass|user\.info)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    // The login and the query of a URL, and everything from an option or a PEM block with a secret on.
    [GeneratedRegex(
        @"(?<=://)\S*(?=@)|(?<=://[^?\s]*\?)\S+|(?<=(password|passphrase|pwd|secret|token)[""']?[=:\s]).+|-----BEGIN.+",
        RegexOptions.IgnoreCase | RegexOptions.Singleline
    )]
    private static partial Regex SecretInValue();

    [JsonSourceGenerationOptions(
        GenerationMode = JsonSourceGenerationMode.Metadata,
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        IgnoreReadOnlyProperties = true,
        WriteIndented = true
    )]
    [JsonSerializable(typeof(NodeReport))]
    private sealed partial class BundleJson : JsonSerializerContext;
}

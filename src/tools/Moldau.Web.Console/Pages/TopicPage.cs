using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Registries;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows a topic: its health, traffic, groups, schemas, partitions and settings.</summary>
internal static class TopicPage
{
    private const int RefreshSeconds = 10;

    /// <summary>Writes the page. Its parts are read at the same time, and each can be refused or missing without the others.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        TopicMetadata topic = await RecordSelection.FindTopicAsync(cluster, page.Required("name"));
        HashSet<int> silent = [];
        Task<Dictionary<string, long>> sizes = ShownSizes.ReadAsync(cluster, [topic], silent);
        Task<GroupTable> groups = GroupTable.ReadOfTopicAsync(cluster, topic.Name);
        Task<RegisteredSchema?[]> schemas = page.Schemas.FindLatestAsync($"{topic.Name}-key", $"{topic.Name}-value");
        Task<string[]> tables = page.Tables.FindAsync(topic.Name);
        var resource = new ConfigResource(ConfigResourceType.Topic, topic.Name);
        Task<IReadOnlyList<ConfigEntry>> reading = cluster.Admin.Configs.DescribeAsync(resource, documentation: true, cluster.Cancellation);
        Task<TopicTier?> tier = TierFigures.ReadAsync(cluster, topic, Html.OrNullAsync(reading));
        TopicPartitionTable partitions = await TopicPartitionTable.ReadAsync(cluster, topic);
        IReadOnlyList<ConfigEntry> settings = await Html.OrNullAsync(reading) ?? [];
        var policy = new TopicPolicy(settings);
        var health = new TopicHealth(policy.MinIsr ?? 1, page.SilentBrokers);
        string encoding = EncodingOf(await Html.OrNullAsync(schemas));
        PageFrame.Begin(html, $"Topic {topic.Name}", "topics", RefreshSeconds, bar => WriteActions(bar, topic, settings, encoding));
        WriteLabels(html, policy);
        WriteLinks(html, topic, await tables);
        WriteMirror(html, settings);
        WriteFigures(html, topic, health.CellOf(topic), partitions.Records, await sizes, policy);
        if ((await sizes).Count == 0)
            ShownSizes.WriteWhyUnknown(html, silent);
        if (!topic.IsInternal)
            TrafficCharts.Write(html, page, topic.Name);
        html.Write($"<h2>Groups</h2>");
        await html.TryAsync(async () => (await groups).WriteOfTopic(html));
        html.Write($"<h2>Schemas</h2>");
        await html.TryAsync(async () => WriteSchemas(html, page, topic.Name, await schemas));
        html.Write($"<h2>Partitions</h2>");
        partitions.Write(html, health);
        TierFigures.Write(html, await tier);
        html.Write($"<h2>Configuration</h2>");
        await html.TryAsync(async () => WriteSettings(html, await reading));
        PageFrame.End(html);
    }

    private static void WriteLabels(Html html, TopicPolicy policy)
    {
        if (policy.Description is { Length: > 0 } description)
            html.Write($"<p>{description}</p>");
        if (policy.Owner is { Length: > 0 } owner)
            html.Write($"<p class=\"hint\">Owner: <a href=\"topics?q={Uri.EscapeDataString(owner)}\">{owner}</a></p>");
    }

    private static void WriteLinks(Html html, TopicMetadata topic, string[] tables)
    {
        string name = Uri.EscapeDataString(topic.Name);
        html.Write($"<p class=\"links\"><a href=\"clients?topic={name}\">Clients</a><a href=\"events?q={name}\">Events</a>");
        foreach (string table in tables)
            html.Write($"<a href=\"table?name={Uri.EscapeDataString(table)}\">Its table {table}</a>");
        html.Write($"</p>");
    }

    private static void WriteMirror(Html html, IReadOnlyList<ConfigEntry> settings)
    {
        string? source = settings.FirstOrDefault(static each => each.Name == Metadata.Configuration.TopicKeys.MirrorSource.Name)?.Value;
        if (Metadata.Configuration.MirrorSource.Parse(source) is { Mirror: var name })
            html.Write($"<p class=\"warning\">Read-only: the mirror <a href=\"{MirrorsPage.AddressOf(name)}\">{name}</a> copies it.</p>");
    }

    private static void WriteFigures(
        Html html,
        TopicMetadata topic,
        Cell health,
        long? records,
        Dictionary<string, long> sizes,
        TopicPolicy policy
    ) =>
        Figure.Write(
            html,
            new Figure("Health", health),
            new("Records", Cell.Count(records), "at most, by its offsets"),
            new("Size", Cell.Bytes(sizes.TryGetValue(topic.Name, out long bytes) ? bytes : null), "on the disks, with replicas"),
            new(
                "Partitions",
                Cell.Count(topic.Partitions.Count),
                topic.Partitions is [var first, ..] ? $"replication factor {first.Replicas.Count}" : ""
            ),
            new("Retention", policy.Retention, policy.LimitsSize ? "size of each partition" : ""),
            new("Cleanup policy", policy.Cleanup)
        );

    private static void WriteSchemas(Html html, PageRequest page, string topic, RegisteredSchema?[] schemas)
    {
        html.Write($"<dl>");
        foreach ((string part, RegisteredSchema? schema) in new[] { ("Key", schemas[0]), ("Value", schemas[1]) })
        {
            string subject = $"{topic}-{part.ToLowerInvariant()}",
                query = $"subject={Uri.EscapeDataString(subject)}";
            html.Write($"<dt>{part}</dt><dd>");
            if (schema is not null)
                html.Write($"<a href=\"schema?{query}\">{subject}</a>: {SubjectVersion.NameOf(schema.Schema.Type)} {schema.Schema.Name}");
            else if (page.Schemas.CanChange)
                html.Write($"none · <a href=\"edit-schema?{query}\">register one</a>");
            else
                html.Write($"none");
            html.Write($"</dd>");
        }

        html.Write($"</dl>");
    }

    private static string EncodingOf(RegisteredSchema?[]? schemas) =>
        schemas switch
        {
            null => "It is unknown whether the topic has a schema. If it has none, choose 'As typed'.",
            [null, null] => "The topic has no schema: key and value are written as typed.",
            [null, _] => "Type the value as JSON. It is encoded with the latest schema of the topic; an Avro string takes no quotes.",
            [_, null] => "Type the key as JSON. It is encoded with the latest schema of the topic; an Avro string takes no quotes.",
            _ => "Type key and value as JSON. They are encoded with the latest schemas of the topic; an Avro string takes no quotes.",
        };

    private static void WriteSettings(Html html, IReadOnlyList<ConfigEntry> settings)
    {
        ConfigEntry[] own = [.. settings.Where(static each => each.Source == ConfigSource.DynamicTopic)];
        SettingsList.Write(html, own, "It has the defaults of the cluster.");
        html.Write($"<details><summary>All configs</summary>");
        SettingsList.Write(html, settings, "");
        html.Write($"</details>");
    }

    private static void WriteActions(ActionBar bar, TopicMetadata topic, IReadOnlyList<ConfigEntry> settings, string encoding)
    {
        (string, string)[] subjects = TopicActions.SubjectsOf(topic);
        bar.Link("View records", $"records?topic={Uri.EscapeDataString(topic.Name)}", Emphasis.Primary);
        bar.Link("Live tail", $"tail?topic={Uri.EscapeDataString(topic.Name)}");
        bar.Open(RecordActions.Produce, new FormValues(subjects) { Hint = encoding });
        bar.Open(ConfigActions.SetOfTopic, ConfigActions.ValuesOf(settings, subjects));
        bar.Open(TopicActions.AddPartitions, [.. subjects, ("partitions", $"{topic.Partitions.Count}")]);
        bar.Open(TopicActions.Trim, subjects);
        bar.Open(TopicActions.Delete, subjects);
    }
}

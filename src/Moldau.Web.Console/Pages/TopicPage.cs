using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows the partitions and settings of a topic.</summary>
internal static class TopicPage
{
    private const int RefreshSeconds = 5;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string name = page.Required("name");
        TopicMetadata topic = await RecordsPage.FindAsync(page.Cluster, name);
        Task<Dictionary<string, long>> sizes = ShownSizes.ReadAsync(page.Cluster, [topic]);
        Listing partitions = await TopicTables.PartitionsAsync(page.Cluster, topic);
        PageFrame.Begin(html, $"Topic {name}", "topics", RefreshSeconds);
        if ((await sizes).TryGetValue(topic.Name, out long bytes))
            html.Write($"<p><b>{ByteSize.Text(bytes)}</b> on the disks, replicas included.</p>");
        else
            html.Write($"<p class=\"hint\">{ShownSizes.WhyUnknown}</p>");
        html.Write($"<p><a href=\"records?topic={Uri.EscapeDataString(name)}\">Show its records</a></p><h2>Partitions</h2>");
        HtmlTable.Write(html, partitions, "The topic has no partitions.");
        html.Write($"<h2>Settings of this topic</h2>");
        // Settings need a permission of their own, which readers and writers of a topic often lack.
        IReadOnlyList<ConfigEntry> settings = [];
        await html.TryAsync(async () => settings = await WriteSettingsAsync(page, html, name));
        WriteForms(html, topic, settings);
        PageFrame.End(html);
    }

    private static async Task<IReadOnlyList<ConfigEntry>> WriteSettingsAsync(PageRequest page, Html html, string name)
    {
        IReadOnlyList<ConfigEntry> settings = await page.Cluster.Admin.Configs.DescribeAsync(
            new ConfigResource(ConfigResourceType.Topic, name),
            documentation: true,
            page.Cluster.Cancellation
        );
        ConfigEntry[] own = [.. settings.Where(static each => each.Source == ConfigSource.DynamicTopic)];
        SettingsList.Write(html, own, "It has the defaults of the cluster.");
        html.Write($"<details><summary>All settings</summary>");
        SettingsList.Write(html, settings, "");
        html.Write($"</details>");
        return settings;
    }

    private static void WriteForms(Html html, TopicMetadata topic, IReadOnlyList<ConfigEntry> settings)
    {
        html.Write($"<h2>Changes</h2><details><summary>Write a record</summary>");
        Begin("write-record");
        html.Write(
            $"""
            <label>Key <input name="key" placeholder="none"></label>
            <label>Partition <input name="partition" inputmode="numeric" size="4" placeholder="by key"></label>
            <label class="wide">Value <textarea name="value" rows="6"></textarea></label>
            <label class="wide">Headers <textarea name="headers" rows="2" placeholder="name: value"></textarea></label>
            <label class="choice"><input type="checkbox" name="empty" value="1"> No value: deletes the key in a compacted topic</label>
            <button>Write</button></form></details><details><summary>Change a setting</summary>
            """
        );
        Begin("set-topic");
        html.Write($"<label>Setting <input name=\"setting\" required list=\"settings\" size=\"34\"></label><datalist id=\"settings\">");
        foreach (ConfigEntry each in settings.Where(static each => !each.IsReadOnly))
            html.Write($"<option value=\"{each.Name}\">{each.Value}</option>");
        html.Write(
            $"""
            </datalist><label>Value <input name="value" placeholder="default of the cluster"></label><button>Set</button></form></details>
            <details><summary>Add partitions</summary>
            """
        );
        Begin("add-partitions");
        html.Write(
            $"""
            <label>Partitions in all <input name="partitions" required inputmode="numeric" size="6" value="{topic.Partitions.Count}"></label>
            <button>Add</button><p class="hint">New records of a key can go to another partition than its earlier ones.</p></form></details>
            <details><summary>Delete the topic</summary>
            """
        );
        Begin("delete-topic");
        html.Write(
            $"""
            <label>Its name, to confirm <input name="confirmed" required autocomplete="off"></label>
            <button class="danger">Delete it with all records</button></form></details>
            """
        );

        void Begin(string action)
        {
            html.BeginForm(action);
            html.Write($"<input type=\"hidden\" name=\"topic\" value=\"{topic.Name}\">");
        }
    }
}

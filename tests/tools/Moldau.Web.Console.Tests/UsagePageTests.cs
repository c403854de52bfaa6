namespace Moldau.Web.Tests;

/// <summary>Tests the page of usage, and the owners and descriptions of topics.</summary>
public sealed class UsagePageTests
{
    [Fact]
    public async Task Usage_is_shown_by_prefix_and_by_topic()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync();
        await cluster.Kafka.CreateTopicAsync("billing.a", partitions: 2);
        await cluster.Kafka.CreateTopicAsync("billing.b");
        await cluster.Kafka.CreateTopicAsync("fraud.a");

        string shown = await cluster.Browser.UntilAsync("usage?team=billing", "not since");
        string[][] rows = PageText.Rows(shown);

        Assert.Equal("billing. billing.a billing.b", string.Join(' ', rows.Select(static row => row[0])));
        Assert.Equal("2 0 3", string.Join(' ', rows[0][2..5]));
        Assert.Equal("2", rows[1][2]);
        Assert.Contains("data-refresh=\"60\"", shown, StringComparison.Ordinal);
        foreach (string days in (string[])["week", "0"])
        {
            string page = (await cluster.Browser.OpenAsync($"usage?team=billing&days={days}")).Page;
            Assert.Equal(("days", "billing"), (PageText.Mistake(page).Field, PageText.ValueOf(page, "team")));
        }
    }

    [Fact]
    public async Task Owner_and_description_are_shown_as_text_and_searched()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync();
        Dictionary<string, string> labels = new() { ["moldau.owner"] = "<b>Billing</b>", ["moldau.description"] = "Sent invoices" };
        await cluster.Kafka.CreateTopicAsync("a", configuration: labels);
        await cluster.Kafka.CreateTopicAsync("b");

        foreach (string wanted in (string[])["billing", "INVOICE"])
            Assert.Equal("a", Assert.Single(PageText.Rows(await cluster.Browser.PageAsync($"topics?q={wanted}")))[0]);
        Assert.Contains("Owner: <b>Billing</b>", PageText.Of(await cluster.Browser.PageAsync("topic?name=a")), StringComparison.Ordinal);
    }
}

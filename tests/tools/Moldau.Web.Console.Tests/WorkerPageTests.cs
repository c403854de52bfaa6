namespace Moldau.Web.Tests;

/// <summary>Shows the connectors of a real worker: Moldau's beside Moldau, and Java's beside Apache Kafka.</summary>
public abstract class WorkerPageTests(ClusterSource clusters)
{
    [Fact]
    public async Task The_overview_is_not_healthy_while_a_connector_has_failed_or_its_worker_is_down_and_no_page_has_the_password()
    {
        await using FailedSink sink = await FailedSink.StartAsync(clusters);
        Browser browser = sink.Cluster.Browser;

        string overview = await browser.PageAsync(""),
            list = await browser.PageAsync("connectors"),
            page = await browser.PageAsync(FailedSink.Address);

        Assert.Matches($"(?s)The cluster needs attention.*Connector {FailedSink.Name} has failed", PageText.Of(overview));
        Assert.Equal([FailedSink.Name, "FileStreamSinkConnector", "failed", "0 of 1", "1"], Assert.Single(PageText.Rows(list))[..5]);
        Assert.Contains("Lag (records) 1", PageText.Of(page), StringComparison.Ordinal);
        Assert.All([overview, list, page], static each => Assert.Contains("[hidden]", each, StringComparison.Ordinal));
        Assert.DoesNotContain(FailedSink.Password, overview + list + page, StringComparison.Ordinal);

        await sink.RepairAsync();
        await browser.ActAsync(PageText.FormAt(page, "restart-connector"), ("only-failed", "1"));
        await browser.UntilAsync("", static shown => !PageText.Of(shown).Contains("has failed", StringComparison.Ordinal));

        await sink.StopAsync();
        Assert.Matches("(?s)needs attention.*The state of the connectors is unknown", await browser.PageAsync(""));
    }

    public sealed class OnMoldau() : WorkerPageTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : WorkerPageTests(kafka);
}

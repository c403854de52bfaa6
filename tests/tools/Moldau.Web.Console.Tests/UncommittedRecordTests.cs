using System.Net;
using System.Text.Json;
using Moldau.Client.Producing;

namespace Moldau.Web.Tests;

/// <summary>Tells records of open and aborted transactions from committed ones, in lists, files and the live tail.</summary>
public abstract class UncommittedRecordTests(ClusterSource clusters)
{
    private const string Topic = "payments";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // The broker lists aborted transactions only below the first open one, so that both places are tested.
    [Fact]
    public async Task Records_of_open_and_aborted_transactions_are_hidden_by_default_and_marked_when_shown()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await EndBothWaysAsync(cluster, "early");
        await using Transaction open = await cluster.BeginAsync("slow", Topic, "open");
        await EndBothWaysAsync(cluster, "late");
        await cluster.ProduceAsync(Topic, null, "plain");
        string[] committed = ["early committed", "late committed", "plain"];
        (string, string?)[] all =
        [
            ("early aborted", "aborted"),
            ("early committed", null),
            ("open", "open"),
            ("late aborted", "aborted"),
            ("late committed", null),
            ("plain", null),
        ];

        // Markers are written after a transaction has ended.
        string page = await cluster.Browser.UntilAsync($"records?topic={Topic}&order=oldest", page =>
            ValuesIn(page).SequenceEqual(committed)
        );
        Assert.Contains("Records of aborted and open transactions are hidden", page, StringComparison.Ordinal);
        Assert.Equal(committed.Select(static value => (value, (string?)null)), await SavedAsync(cluster, page));
        page = await cluster.Browser.PageAsync($"records{PageText.LinkTo(page, "Show them")}");
        Assert.Equal(all, PageText.Rows(page).Select(static row => (row[4], MarkIn(row[0]))));
        Assert.Equal(all, await SavedAsync(cluster, page));
        Assert.Contains(
            "Its transaction was aborted",
            await cluster.Browser.PageAsync($"record?topic={Topic}&offset=0"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_marker_is_found_far_behind_its_records()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await using Transaction open = await cluster.BeginAsync("slow", Topic, "open");
        await using Transaction aborted = await cluster.BeginAsync("failing", Topic, "aborted");
        for (int i = 0; i < 4; i++)
            await cluster.ProduceAsync(new ProducerRecord(Topic, new byte[200_000]));
        await aborted.AbortAsync();

        await cluster.Browser.UntilAsync($"record?topic={Topic}&offset=1", "Its transaction was aborted");
        Assert.Contains(
            "Its transaction is open",
            await cluster.Browser.PageAsync($"record?topic={Topic}&offset=0"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_tail_waits_for_an_open_transaction_and_misses_none_of_its_records()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await cluster.ProduceAsync(Topic, null, "before");
        await using Transaction open = await cluster.BeginAsync("slow", Topic, "inside");
        await cluster.ProduceAsync(Topic, null, "after");

        string page = await cluster.Browser.PageAsync($"tail?topic={Topic}");
        Assert.Equal(["before"], ValuesIn(page));
        Assert.Contains("Records of partition 0 wait for an open transaction", PageText.Of(page), StringComparison.Ordinal);
        await open.CommitAsync(Cancellation);
        page = await cluster.Browser.UntilAsync(PageText.LinkTo(page, "Newer records"), static page => ValuesIn(page).Length > 0);
        Assert.Equal(["after", "inside"], ValuesIn(page));
    }

    [Fact]
    public async Task An_open_transaction_is_listed_first_and_aborted_after_a_confirmation()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await EndBothWaysAsync(cluster, "done");
        await cluster.BeginAsync("slow", Topic, "open");

        string page = await cluster.Browser.UntilAsync("transactions", "doneCompleteCommit");
        // A shared broker still lists the ids of earlier tests.
        Assert.Equal(["slow", "done"], PageText.Names(page).Intersect(["done", "slow"]));
        Assert.Equal(("Ongoing", $"{Topic}-0"), (PageText.Rows(page)[0][1], PageText.Rows(page)[0][4]));
        Assert.Equal(HttpStatusCode.BadRequest, (await TerminateAsync("slow", "other")).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await TerminateAsync("done", "done")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await TerminateAsync("none", "none")).Status);
        Assert.Equal(HttpStatusCode.OK, (await TerminateAsync("slow", "slow")).Status);
        await cluster.Browser.UntilAsync($"records?topic={Topic}&q=open", "Records of aborted transactions are hidden");

        Task<(HttpStatusCode Status, string Page)> TerminateAsync(string id, string confirmed) =>
            cluster.Browser.ActAsync("terminate-transaction", ("id", id), ("confirmed", confirmed));
    }

    private static async Task EndBothWaysAsync(ConsoleCluster cluster, string id)
    {
        await (await cluster.BeginAsync(id, Topic, $"{id} aborted")).AbortAsync();
        await (await cluster.BeginAsync(id, Topic, $"{id} committed")).CommitAsync(Cancellation);
    }

    private static string[] ValuesIn(string page) => [.. PageText.Rows(page).Select(static row => row[4])];

    private static string? MarkIn(string cell) =>
        Array.Find(["open", "aborted"], state => cell.EndsWith($"{state} transaction", StringComparison.Ordinal));

    private static async Task<IEnumerable<(string, string?)>> SavedAsync(ConsoleCluster cluster, string page) =>
        (await cluster.Browser.PageAsync(PageText.LinkTo(page, "Download all")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonElement.Parse(line))
            .Select(static record =>
                (
                    record.GetProperty("value").GetString()!,
                    record.TryGetProperty("transaction", out JsonElement state) ? state.GetString() : null
                )
            );

    public sealed class OnMoldau() : UncommittedRecordTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : UncommittedRecordTests(kafka);
}

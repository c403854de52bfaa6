using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>Lists transactional ids, those whose transaction has been open for longest first.</summary>
internal static class TransactionsPage
{
    private const int PageSize = 100,
        DescribedMax = 500,
        ParallelRequests = 16,
        NamedPartitions = 5,
        RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        var list = new NamedList(page, PageSize);
        (List<TransactionListing> all, List<string> gaps) = await Coordinated.ListAsync(
            cluster,
            "Transactions",
            "__transaction_state",
            broker => cluster.Admin.Transactions.ListAtAsync(broker, new TransactionFilter(), cluster.Cancellation)
        );
        bool isPartial = gaps.Count > 0;
        TransactionListing[] ids = list.Select(all.DistinctBy(static each => each.Id), static each => each.Id);
        Dictionary<string, TransactionDescription> open = await DescribeAsync(cluster, Array.FindAll(ids, IsUnfinished), gaps);
        PageFrame.Begin(html, "Transactions", "transactions", RefreshSeconds);
        html.Write($"<form action=\"transactions\">");
        list.WriteField(html, "Transactional id", "pay-*");
        html.Write($"<button>Show</button></form>");
        html.WriteGaps(gaps);
        list.Write(
            html,
            TableOf(ids, open, cluster.Time.GetUtcNow()),
            ids.Length,
            "transactional id",
            "There are none that you may see. A producer with a transactional.id makes one.",
            isPartial
        );
        html.Write(
            $"<p class=\"hint\">Consumers with read_committed wait for an open transaction. "
                + $"<code>moldau transaction find-hanging</code> finds those that no coordinator knows.</p>"
        );
        PageFrame.End(html);
    }

    private static bool IsUnfinished(TransactionListing id) =>
        id.State == TransactionActions.Open || id.State.StartsWith("Prepare", StringComparison.Ordinal);

    private static async Task<Dictionary<string, TransactionDescription>> DescribeAsync(
        IClusterAccess cluster,
        TransactionListing[] ids,
        List<string> gaps
    )
    {
        Dictionary<string, TransactionDescription> found = new(StringComparer.Ordinal);
        if (ids.Length > DescribedMax)
            gaps.Add(
                $"Only {DescribedMax} of {Numbers.Of(ids.Length)} open transactions have their details here. The filter finds the others."
            );
        try
        {
            foreach (TransactionListing[] chunk in ids.Take(DescribedMax).Chunk(ParallelRequests))
            {
                foreach (
                    TransactionDescription each in await Task.WhenAll(
                        chunk.Select(id => cluster.Admin.Transactions.DescribeAsync(id.Id, cluster.Cancellation))
                    )
                )
                    found[each.Id] = each;
            }
        }
        catch (KafkaException e)
        {
            gaps.Add($"Details of open transactions are missing: {e.Message}.");
        }

        return found;
    }

    private static Table TableOf(TransactionListing[] ids, Dictionary<string, TransactionDescription> open, DateTimeOffset now)
    {
        var table = new Table(
            new("Transactional id", "id"),
            new("State", "state"),
            new("Open for", "open", true),
            new("Timeout", "timeout", true),
            new("Partitions", "partitions"),
            new("Producer id", "producer", true),
            new("Coordinator", "coordinator", true),
            new("", "")
        );
        IEnumerable<TransactionListing> ordered = ids.OrderByDescending(IsUnfinished)
            .ThenBy(each => open.GetValueOrDefault(each.Id)?.StartedAt ?? DateTimeOffset.MaxValue)
            .ThenBy(static each => each.Id, StringComparer.Ordinal);
        foreach (TransactionListing each in ordered)
        {
            TransactionDescription? details = open.GetValueOrDefault(each.Id);
            table.Add(
                Cell.Of(each.Id),
                Cell.Of(each.State) with
                {
                    Tone = IsUnfinished(each) ? Tone.Warning : Tone.Plain,
                },
                Cell.Seconds(details?.StartedAt is { } since ? Math.Max(0, (long)(now - since).TotalSeconds) : null),
                Cell.Seconds((long?)details?.Timeout.TotalSeconds),
                Cell.List(details?.Partitions ?? [], NamedPartitions),
                Cell.Id(each.ProducerId),
                Cell.Broker(each.Coordinator),
                AbortOf(each)
            );
        }

        return table;
    }

    private static Cell AbortOf(TransactionListing id) =>
        id.State == TransactionActions.Open
            ? new Cell("") { Content = html => FormMarkup.WriteDialog(html, TransactionActions.Abort, new FormValues(("id", id.Id))) }
            : new Cell("");
}

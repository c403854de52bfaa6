using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Searches a topic in the web console for a text that is not in it. Each search continues where the previous one was stopped, and after
/// the last record with the first one.
/// </summary>
/// <param name="browser">The client, with the address of the console.</param>
/// <param name="topic">The topic, with the records of <see cref="BatchTemplate.OfText"/>.</param>
/// <param name="end">The end offset of each partition.</param>
internal sealed partial class ConsoleSearch(HttpClient browser, TestTopic topic, long end)
{
    // Its first letter is frequent in the records, as that of a real search would be.
    private const string Missing = "rejected";

    private long records;
    private TimeSpan elapsed;

    /// <summary>Gets the speed up to the last progress that each search has reported; 0 if none has.</summary>
    public double RecordsPerSecond => records == 0 ? 0 : records / elapsed.TotalSeconds;

    /// <summary>Returns the number of offsets in the last complete progress line of a page; 0 if there is none.</summary>
    public static long ProgressIn(string page) =>
        Progress().Match(page) is { Success: true } last
            ? long.Parse(last.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>Searches until a load has ended.</summary>
    public async Task RunWhileAsync(Func<Task> load)
    {
        using var stop = new CancellationTokenSource();
        Task searching = RepeatAsync(stop.Token);
        try
        {
            await load();
        }
        finally
        {
            await stop.CancelAsync();
            await searching;
        }
    }

    private async Task RepeatAsync(CancellationToken stop)
    {
        try
        {
            while (true)
                await SearchAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The load has ended.
        }
    }

    // Oldest first: a search that begins at the end of the log spends its first half second in a waiting fetch, and disturbs nobody then.
    private async Task SearchAsync(CancellationToken stop)
    {
        long began = Stopwatch.GetTimestamp(),
            recordsBefore = records,
            first = records / topic.Partitions % end;
        TimeSpan elapsedBefore = elapsed;
        await using Stream answer = await browser.GetStreamAsync($"records?topic={topic.Name}&q={Missing}&order=oldest&from={first}", stop);
        byte[] buffer = new byte[4096];
        string page = "";
        int count;
        while ((count = await answer.ReadAsync(buffer, stop)) > 0)
        {
            page += Encoding.Latin1.GetString(buffer, 0, count);
            long reached = recordsBefore + ProgressIn(page);
            if (reached > records)
                (records, elapsed) = (reached, elapsedBefore + Stopwatch.GetElapsedTime(began));
        }

        if (!page.Contains("No record was found", StringComparison.Ordinal))
            throw new ReplayException("the search has failed, or found a text that is not in the topic");
    }

    [GeneratedRegex("Searched ([0-9,]+) of ", RegexOptions.RightToLeft)]
    private static partial Regex Progress();
}

using System.Diagnostics;
using System.Globalization;

namespace Moldau.Streams.Tests;

/// <summary>Runs a check with one seed after the other, also after a failure. <c>MOLDAU_MINUTES</c> bounds it by time instead of by count.</summary>
internal static class SeedSeries
{
    public static async Task RunAsync(int first, int count, Func<int, Task> check)
    {
        TimeSpan? limit = Environment.GetEnvironmentVariable("MOLDAU_MINUTES") is { } minutes
            ? TimeSpan.FromMinutes(double.Parse(minutes, CultureInfo.InvariantCulture))
            : null;
        var watch = Stopwatch.StartNew();
        List<int> failed = [];
        int seed = first;
        do
        {
            try
            {
                await check(seed);
            }
            catch (Exception e)
            {
                failed.Add(seed);
                Console.WriteLine($"seed {seed} failed: {e.Message}");
            }

            seed++;
        } while (limit is null ? seed - first < count : watch.Elapsed < limit);
        string summary =
            $"{seed - first} cases (seeds {first}-{seed - 1}) in {watch.Elapsed.TotalSeconds:0} s, {failed.Count} failed {string.Join(' ', failed)}";
        Console.WriteLine(summary);
        Assert.True(failed.Count == 0, summary);
    }

    public static int Setting(string name, int usual) =>
        long.TryParse(Environment.GetEnvironmentVariable(name), out long value) ? (int)(value % 1_000_000_000) : usual;
}

using Microsoft.Extensions.Logging;
using Moldau.Configuration;
using Moldau.Hosting.Services.Tables;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Runtime;

namespace Moldau.Starting.Tables;

/// <summary>Prepares and tries the places below which tables may be written.</summary>
internal static class TablePlaces
{
    /// <summary>Returns the setting that the options <c>--tables</c> stand for.</summary>
    /// <exception cref="UsageException">A place is empty, as from a shell variable that is not set.</exception>
    /// <exception cref="ConfigException">A place is mistyped.</exception>
    public static KeyValuePair<string, string> SettingOf(IEnumerable<string> places) =>
        new(TableKeys.Places.Name, string.Join(',', places.Select(static place => AsEntry(place.Trim()))));

    /// <summary>Creates the local folders that are missing, and opens each store once, without a request.</summary>
    /// <exception cref="ConfigException">A folder cannot be created, or the settings of a store do not fit together.</exception>
    public static void Prepare(TableOptions options, IScheduler scheduler)
    {
        foreach (string place in options.Places)
        {
            try
            {
                if (options.SettingsOf(place).Kind == StoreKind.Directory)
                    Directory.CreateDirectory(IsUrl(place) ? new Uri(place).LocalPath : place);
                Open(options, place, scheduler).Dispose();
            }
            catch (StoreSettingException e)
            {
                throw TableOptions.Refusal(place, e);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new ConfigException(TableKeys.Places.Name, place, $"the folder cannot be created: {e.Message}");
            }
        }
    }

    /// <summary>Logs each place that is missing, refuses the credentials or does not answer. That stops no broker.</summary>
    public static Task ProbeAsync(TableOptions options, IScheduler scheduler, ILogger logger, CancellationToken stopping) =>
        Task.WhenAll(
            options
                .Places.Where(static place => !TableBuckets.IsPattern(place))
                .Select(async place =>
                {
                    using IObjectStore store = Open(options, place, scheduler);
                    try
                    {
                        await StoreCheck.ProbeAsync(store, stopping);
                    }
                    catch (ObjectStoreException e)
                    {
                        logger.TablePlaceUnusable(place, e.Message);
                    }
                    catch (OperationCanceledException) when (stopping.IsCancellationRequested)
                    {
                        // The worker is stopping, so the result of the check is no longer needed.
                    }
                })
        );

    private static IObjectStore Open(TableOptions options, string place, IScheduler scheduler) =>
        options.SettingsOf(place).Open(scheduler, ProgramStores.Providers);

    private static bool IsUrl(string place) => place.Contains("://", StringComparison.Ordinal);

    // Commas separate the places, and only a URL can escape one.
    private static string AsEntry(string place)
    {
        if (place.Length == 0)
            throw new UsageException("--tables: the folder or URL is empty");
        string whole = TableOptions.Resolve(place);
        return whole.Contains(',')
            ? (IsUrl(whole) ? whole : new Uri(whole).AbsoluteUri).Replace(",", "%2C", StringComparison.Ordinal)
            : whole;
    }
}

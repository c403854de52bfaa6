using Moldau.Registry;
using Moldau.Simulation.Tests.Registries;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>
/// Runs a schema registry beside each of up to three brokers, for the whole scenario. None may deny an id that one of them has issued.
/// Called from the driver.
/// </summary>
internal sealed class RegistryWatch(SimulatedWorld world, IReadOnlyList<string> servers, Func<int, bool> isRunning)
{
    private readonly SimulatedRegistry[] registries =
    [
        .. servers
            .Take(3)
            .Select(
                (server, index) =>
                    new SimulatedRegistry(world, $"registry{index}", [server]) { Patience = PatienceIn(world.Weather) }.Start()
            ),
    ];
    private int schemas;

    /// <summary>Registers a schema, which may fail, and asks all registries for its id.</summary>
    /// <param name="registry">The registry that is given the schema; null for any.</param>
    /// <returns>Whether the schema was registered.</returns>
    public async Task<bool> RegisterAsync(SimulatedRegistry? registry = null)
    {
        string name = $"s{++schemas}";
        RegistryResponse response = await (registry ?? world.Random.Pick(registries)).RegisterAsync(name, name);
        if (response.Status != 200)
            return false;
        int id = SimulatedRegistry.NumberIn(response, "id");
        foreach (Task<RegistryResponse> answer in registries.Select(each => each.SendAsync("GET", $"/schemas/ids/{id}")).ToList())
        {
            if (await answer is { Status: 404 } denial)
                throw new BrokenPromiseException($"a registry denies the id {id}, which was issued: {denial.Body}");
        }

        return true;
    }

    /// <summary>Registers a schema at each registry whose node runs. Returns what was not possible until a time; null if all was.</summary>
    public async Task<string?> FindFailureAsync(long endTicks)
    {
        foreach (SimulatedRegistry registry in registries.Where((_, index) => isRunning(index)))
        {
            while (!await RegisterAsync(registry))
            {
                if (world.NowTicks > endTicks)
                    return $"register a schema at {registry.Host.Name}";
                await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
            }
        }

        return null;
    }

    // A change takes dozens of round trips and flushes: up to three seconds in the worst weather, without any outage.
    private static TimeSpan PatienceIn(WorldWeather weather) =>
        SimulatedRegistry.Timeout + (50 * (weather.LatencyMax + weather.FlushMax + (weather.SpikeMax * weather.SpikePermille / 1000)));
}

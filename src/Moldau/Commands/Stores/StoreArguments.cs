using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Commands.Storage;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary>Opens the store of a command as <c>moldau start</c> would with the same URL, file and keys.</summary>
internal static class StoreArguments
{
    public static IObjectStore Open(string? url, string? configFile, IReadOnlyList<string> sets)
    {
        NodeConfiguration configuration = new StartSettings(configFile, null, null, sets) { Store = url }.Load();
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        return StoreOptions.Open(configuration.Options.Values, OfflineNode.Scheduler, ProgramStores.Providers)
            ?? throw new UsageException("give the folder or URL of an object store, or --config with the file of a node that has one");
    }
}

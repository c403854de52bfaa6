using System.CommandLine;
using Moldau.Broker.Configuration;
using Moldau.Commands.Storage;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary>Opens the store with a backup, and those of its origins, with the options that the commands for backups share.</summary>
internal sealed class BackupStores : IDisposable
{
    private readonly List<IObjectStore> stores = [];

    /// <summary>Reads the options.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="configFile">The file of a node, for the credentials; null if there is none.</param>
    public BackupStores(ParseResult parsed, string? configFile)
    {
        Url = RestoreCommand.Portable(parsed.GetValue(From)!);
        // The file need not name a store of its own.
        string[] sets = [.. KeyValueParser.ForNode(parsed.GetValue(StoreArguments.Set)), $"{BackupConfigKeys.Enable.Name}=false"];
        Values = new StartSettings(configFile, null, null, sets).Load().Options.Values;
        List<string> warnings = [];
        StoreOptions.CheckOther(Url, Values, warnings);
        warnings.ForEach(static warning => Terminal.Warning(warning));
    }

    public static Option<string> From { get; } =
        new("--from")
        {
            Description = "The object store with the backup, as for 'moldau start --store'.",
            HelpName = "URL",
            Required = true,
        };

    public static Option<bool> Json { get; } = new("--json") { Description = "Write JSON." };

    /// <summary>Gets the URL of the store with the backup.</summary>
    public string Url { get; }

    /// <summary>Gets the configuration.</summary>
    public ConfigValues Values { get; }

    /// <summary>Opens a store, which is disposed with this object.</summary>
    public IObjectStore Open(string url)
    {
        stores.Add(StoreOptions.OpenOther(url, Values, OfflineNode.Scheduler, ProgramStores.Providers));
        return stores[^1];
    }

    public void Dispose() => stores.ForEach(static store => store.Dispose());
}

using System.CommandLine;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Commands.Storage;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary>Opens the store of a command as <c>moldau start</c> would with the same URL, file and keys.</summary>
internal static class StoreArguments
{
    public static readonly Argument<string?> Url = new("URL")
    {
        Description = "The object store, as for 'moldau start --store'.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static readonly Option<string?> Config = new("--config", "-c")
    {
        Description = "A node's properties file, which names the object store or has its credentials.",
        HelpName = "FILE",
    };

    public static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a configuration key; overrides the file. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    public static IObjectStore Open(ParseResult parsed)
    {
        NodeConfiguration configuration = new StartSettings(
            parsed.GetValue(Config),
            null,
            null,
            KeyValueParser.ForNode(parsed.GetValue(Set))
        )
        {
            Store = parsed.GetValue(Url),
        }.Load();
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        return StoreOptions.Open(configuration.Options.Values, OfflineNode.Scheduler, ProgramStores.Providers)
            ?? throw new UsageException("give the folder or URL of an object store, or --config with the file of a node that has one");
    }
}

using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.Output;

namespace Moldau.Commands.Configs;

/// <summary>
/// <c>moldau config docs</c>: prints the declarations of configuration keys that are built into this program. Does not connect to a broker.
/// </summary>
internal static class ConfigDocsCommand
{
    private static readonly Argument<string?> Key = new("KEY")
    {
        Description = "A key or a part of one. Default: all keys.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string> Kind = new("--kind", "-k")
    {
        Description = "The kind of keys: broker, topic, group or client-metrics.",
        HelpName = "KIND",
        DefaultValueFactory = static _ => "broker",
    };

    public static Command Create()
    {
        Kind.AcceptOnlyFromAmong("broker", "topic", "group", "client-metrics");
        var command = new Command("docs", "Explain configuration keys. Needs no broker.") { Key, Kind };
        command.SetAction(Run);
        return command.WithExamples("moldau config docs log.retention.ms", "moldau config docs --kind topic");
    }

    private static int Run(ParseResult parsed)
    {
        ConfigCatalog catalog = parsed.GetValue(Kind) switch
        {
            "topic" => ConfigCatalog.Topic,
            "group" => ConfigCatalog.Group,
            "client-metrics" => ConfigCatalog.ClientMetrics,
            _ => BuiltInServices.Keys,
        };
        string part = parsed.GetValue(Key) ?? "";
        // The file of a node has those of the authorizer too.
        IEnumerable<ConfigKey> all = catalog == BuiltInServices.Keys ? catalog.Keys.Concat(ConfigCatalog.Authorizer.Keys) : catalog.Keys;
        ConfigKey[] keys = catalog.TryGet(part, out ConfigKey? exact)
            ? [exact]
            : [.. all.Where(key => !key.IsInternal && key.Name.Contains(part, StringComparison.Ordinal))];
        if (keys.Length == 0)
        {
            Terminal.Error(
                $"no {catalog.Scope} key contains '{part}'{(catalog.Nearest(part) is { } nearest ? $"; did you mean {nearest}?" : "")}"
            );
            return ExitCode.Failure;
        }

        if (parsed.GetValue(Session.JsonOption))
            JsonText.Write(new JsonArray([.. keys.Select(static key => (JsonNode)ToJson(key))]));
        else
            foreach (ConfigKey key in keys)
                Write(key);
        return ExitCode.Success;
    }

    private static void Write(ConfigKey key)
    {
        Console.Out.WriteLine(key.Name);
        Console.Out.WriteLine($"  {key.Documentation}");
        Console.Out.WriteLine(
            $"  type {Name(key.Type)}, default {(key.DefaultText is null ? "none" : key.DefaultText.Length == 0 ? "empty" : key.DefaultText)}{(key.ValidText is { } valid ? $", valid {valid}" : "")}"
        );
        Console.Out.WriteLine();
    }

    private static JsonObject ToJson(ConfigKey key) =>
        new()
        {
            ["name"] = key.Name,
            ["type"] = Name(key.Type),
            ["default"] = key.DefaultText,
            ["valid"] = key.ValidText,
            ["importance"] = key.Importance.ToString().ToLowerInvariant(),
            ["updateMode"] = key.UpdateMode switch
            {
                UpdateMode.ReadOnly => "read-only",
                UpdateMode.PerBroker => "per-broker",
                _ => "cluster-wide",
            },
            ["documentation"] = key.Documentation,
        };

    private static string Name(ConfigType type) => type.ToString().ToLowerInvariant();
}

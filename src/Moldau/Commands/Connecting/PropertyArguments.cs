using Moldau.Client;
using Moldau.Commands.Connectors;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Registries;

namespace Moldau.Commands.Connecting;

/// <summary>Parses the client properties given with <c>-X</c>.</summary>
internal static class PropertyArguments
{
    /// <summary>Returns the properties by name.</summary>
    /// <exception cref="UsageException">A property has no value, or no effect. A file may hold such names, but here it is a mistake.</exception>
    public static Dictionary<string, string> Parse(string[] texts)
    {
        Dictionary<string, string> pairs = KeyValueParser.ParseAll("-X", texts);
        var properties = KafkaProperties.Exact(pairs);
        try
        {
            properties.ToSecurity();
        }
        catch (FormatException e)
        {
            throw new UsageException($"-X {e.Message}");
        }

        if (properties.UnknownNames.Except([.. RegistryProperties.Names, .. ConnectAddress.Names]).FirstOrDefault() is not { } unknown)
            return pairs;
        string[] names = [.. KafkaProperties.Names, .. RegistryProperties.Names, .. ConnectAddress.Names];
        string? nearest = Array.Find(names, name => name.StartsWith(unknown + ".", StringComparison.Ordinal))
            ?? NearestName.Among(names, unknown);
        throw new UsageException(
            $"-X {unknown}: {(nearest is null ? "no client property of Kafka that has an effect here" : $"no such client property; did you mean '{nearest}'?")}"
        );
    }
}

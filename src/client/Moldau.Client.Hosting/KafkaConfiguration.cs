using System.Data.Common;
using Microsoft.Extensions.Configuration;

namespace Moldau.Client.Hosting;

/// <summary>
/// Reads Kafka's properties for a client: those of the section <c>Kafka</c>, which hold for all clients, then those of
/// <c>Kafka:NAME</c>, then those of the connection string. Later ones replace earlier ones.
/// </summary>
internal static class KafkaConfiguration
{
    private const string Servers = "bootstrap.servers";

    /// <exception cref="FormatException">The connection string is malformed.</exception>
    public static KafkaProperties Read(IConfiguration configuration, string name)
    {
        Dictionary<string, string> values = new(StringComparer.Ordinal);
        IConfigurationSection all = configuration.GetSection("Kafka");
        foreach (IConfigurationSection setting in all.GetChildren().Concat(all.GetSection(name).GetChildren()))
        {
            // A section without a value belongs to a client.
            if (setting.Value is { } value)
                values[PropertyNames.Spell(setting.Key)] = value;
        }

        foreach ((string key, string value) in ReadConnection(configuration.GetConnectionString(name), name))
            values[key] = value;
        return new KafkaProperties(values) { IsReported = true };
    }

    /// <summary>
    /// Returns the paths of the settings below <c>Kafka</c> that <see cref="Read"/> does not look at: those in a section that is named like no
    /// client, and those in a section within that of this client.
    /// </summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="name">The name of this client.</param>
    /// <param name="clients">The names of all clients of the application.</param>
    public static IEnumerable<string> UnreadPaths(IConfiguration configuration, string name, IEnumerable<string> clients)
    {
        IConfigurationSection all = configuration.GetSection("Kafka");
        HashSet<string> read = new(clients.Append(name).Select(client => all.GetSection(client).Path), StringComparer.OrdinalIgnoreCase);
        string[] others = [.. read.Where(path => !path.Equals(all.GetSection(name).Path, StringComparison.OrdinalIgnoreCase))];
        read.Add(all.Path);
        return all.AsEnumerable()
            .Where(setting =>
                setting.Value is not null && ConfigurationPath.GetParentPath(setting.Key) is { } section && !read.Contains(section)
            )
            .Select(static setting => setting.Key)
            .Where(path => !others.Any(other => path.StartsWith($"{other}:", StringComparison.OrdinalIgnoreCase)))
            .Order(StringComparer.OrdinalIgnoreCase);
    }

    // The string is a list of brokers, or properties in the usual form: bootstrap.servers=...;security.protocol=SASL_SSL;...
    private static IEnumerable<(string Name, string Value)> ReadConnection(string? text, string name)
    {
        if (string.IsNullOrWhiteSpace(text))
            return [];
        if (!text.Contains('='))
            return [(Servers, text)];
        var pairs = new DbConnectionStringBuilder();
        try
        {
            pairs.ConnectionString = text;
        }
        catch (ArgumentException e)
        {
            // The message of the exception could contain a password.
            throw new FormatException(
                $"ConnectionStrings:{name} cannot be read: expected host:port, or name=value pairs with a semicolon between them, and values with a semicolon in quotes",
                e.InnerException
            );
        }

        return [.. pairs.Keys.Cast<string>().Select(key => (PropertyNames.Spell(key), pairs[key].ToString()!))];
    }
}

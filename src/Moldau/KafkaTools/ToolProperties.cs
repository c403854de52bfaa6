using System.Globalization;
using System.Numerics;
using Moldau.Broker.Configuration;
using Moldau.Client;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.Output;
using Moldau.Security.Sasl.Jaas;
using Moldau.ServiceSupport.Providers;

namespace Moldau.KafkaTools;

/// <summary>Reads the properties files and <c>key=value</c> options of the tools.</summary>
internal static class ToolProperties
{
    /// <summary>Returns the properties of the file that one option names, overridden by the pairs of another option.</summary>
    public static Dictionary<string, string> Read(ToolLine line, string fileOption, string? pairOption = null)
    {
        Dictionary<string, string> all = [];
        try
        {
            foreach ((string key, string value) in line.Text(fileOption) is { } path ? PropertiesText.Parse(ReadText(path)) : [])
                all[key] = value;
        }
        catch (FormatException e)
        {
            throw JavaException.IllegalArgument($"{line.Text(fileOption)}: {e.Message}");
        }

        foreach ((string key, string value) in pairOption is null ? [] : Pairs(line, pairOption))
            all[key] = value;
        return all;
    }

    /// <summary>Returns the pairs of a repeatable option. The last value of a key counts, and a key alone has an empty value.</summary>
    public static Dictionary<string, string> Pairs(ToolLine line, string option)
    {
        Dictionary<string, string> all = [];
        foreach (string[] pair in line.All(option).Select(static each => each.Split('=', 2)))
            all[pair[0]] = pair is [_, var value] ? value : "";
        return all;
    }

    public static string ReadText(string path) => File.Exists(path) ? File.ReadAllText(path) : throw JavaException.NoSuchFile(path);

    /// <summary>Removes a property, so that the unused ones remain, and returns its value.</summary>
    public static string? Take(this Dictionary<string, string> properties, string key) =>
        properties.Remove(key, out string? value) ? value : null;

    public static bool? TakeFlag(this Dictionary<string, string> properties, string key) =>
        properties.Take(key)?.Trim().Equals("true", StringComparison.OrdinalIgnoreCase);

    public static T? TakeNumber<T>(this Dictionary<string, string> properties, string key)
        where T : struct, IBinaryInteger<T> =>
        properties.Take(key) is not { } text ? null
        : T.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out T number) ? number
        : throw JavaException.InvalidSetting($"Invalid value {text} for configuration {key}: expected a whole number");

    public static void WarnOfUnused(IReadOnlyCollection<string> keys)
    {
        if (keys.Count > 0)
            Terminal.Warning($"these properties have no effect: {string.Join(", ", keys)}");
    }

    /// <summary>Returns the properties for a client. Refuses those that name Java classes.</summary>
    public static KafkaProperties ForClient(Dictionary<string, string> given)
    {
        if (
            given.GetValueOrDefault("security.protocol", "").Contains("SASL", StringComparison.OrdinalIgnoreCase)
            && !given.ContainsKey("sasl.jaas.config")
            && ReadJaasFile() is { } entry
        )
            given["sasl.jaas.config"] = entry;
        var properties = KafkaProperties.Exact(given);
        foreach (string key in properties.UnknownNames)
        {
            if (key.Split('.')[^1] is "class" or "classes" or "reporters" or "providers" && properties[key] is { } name)
                throw JavaException.ClassNotFound(key, name);
        }

        WarnOfUnused(properties.UnknownNames);
        return properties;
    }

    /// <summary>Returns the client's section of the JAAS file that <c>KAFKA_OPTS</c> names, if any.</summary>
    private static string? ReadJaasFile()
    {
        List<string> warnings = [];
        string text = JaasFile.Find(new HostConfigSources(), warnings) ?? "";
        warnings.ForEach(Terminal.Warning);
        try
        {
            return JaasText.ParseFile(text).GetValueOrDefault("KafkaClient") is [var entry, ..] ? JaasText.Write(entry) : null;
        }
        catch (FormatException e)
        {
            throw JavaException.IllegalArgument($"the JAAS file of KAFKA_OPTS: {e.Message}");
        }
    }
}

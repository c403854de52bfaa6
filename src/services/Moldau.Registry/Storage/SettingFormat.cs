using System.Text;
using System.Text.Json;
using Moldau.Registry.State;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Storage;

/// <summary>Reads and writes the values of configurations, modes and deletions.</summary>
internal static class SettingFormat
{
    public static byte[] WriteConfig(SubjectName subject, SettingTable config) =>
        AddConfig(new JsonObjectText().Add("subject", subject.FullName), config).ToBytes();

    /// <summary>Adds the values of a configuration.</summary>
    /// <param name="levelName">The name of the compatibility level, which requests call <c>compatibility</c>.</param>
    public static JsonObjectText AddConfig(JsonObjectText text, SettingTable config, string levelName = SettingTable.Level)
    {
        foreach (string name in SettingTable.Names)
        {
            if (!config.Values.TryGetValue(name, out JsonElement value))
                continue;
            StringBuilder json = new();
            JsonText.Append(json, value);
            text.AddJson(name == SettingTable.Level ? levelName : name, json.ToString());
        }

        return text;
    }

    /// <exception cref="JsonException">The value is damaged.</exception>
    public static SettingTable ReadConfig(byte[] data)
    {
        JsonElement value = JsonObjectText.Parse(data);
        Dictionary<string, JsonElement> values = new(StringComparer.Ordinal);
        foreach (string name in SettingTable.Names)
        {
            if (value.TryGetProperty(name, out JsonElement setting) && setting.ValueKind != JsonValueKind.Null)
                values[name] = setting;
        }

        return new SettingTable(values);
    }

    public static byte[] WriteMode(SubjectName subject, string mode) =>
        new JsonObjectText().Add("subject", subject.FullName).Add("mode", mode).ToBytes();

    /// <exception cref="JsonException">The value is damaged.</exception>
    public static string ReadMode(byte[] data) =>
        JsonObjectText.Parse(data).FindText("mode") ?? throw new JsonException("a mode has no value");

    /// <summary>Writes the last version that a deletion concerns.</summary>
    public static byte[] WriteVersion(SubjectName subject, int version) =>
        new JsonObjectText().Add("subject", subject.FullName).Add("version", version).ToBytes();

    /// <exception cref="JsonException">The value is damaged.</exception>
    public static int ReadVersion(byte[] data) =>
        JsonObjectText.Parse(data).FindInt("version") ?? throw new JsonException("a deletion has no version");

    public static byte[] WriteLastId(int id) => new JsonObjectText().Add("lastId", id).ToBytes();

    /// <exception cref="JsonException">The value is damaged.</exception>
    public static int ReadLastId(byte[] data) =>
        JsonObjectText.Parse(data).FindInt("lastId") ?? throw new JsonException("the record of the last id has no id");

    public static byte[] WriteContext(string context) => new JsonObjectText().Add("tenant", "default").Add("context", context).ToBytes();

    public static byte[] WriteSubject(SubjectName subject) => new JsonObjectText().Add("subject", subject.FullName).ToBytes();
}

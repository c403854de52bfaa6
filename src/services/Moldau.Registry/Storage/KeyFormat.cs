using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Storage;

/// <summary>Reads and writes the keys of records.</summary>
internal static class KeyFormat
{
    public static byte[] Write(RegistryKey key)
    {
        JsonObjectText text = new JsonObjectText().Add("keytype", NameOf(key.Type));
        JsonObjectText whole = key.Type switch
        {
            RegistryKeyType.Schema => text.Add("subject", key.Subject).Add("version", key.Version).Add("magic", 1),
            RegistryKeyType.Context => text.Add("tenant", "default").Add("context", key.Subject).Add("magic", 0),
            _ => text.Add("subject", key.Subject).Add("magic", 0),
        };
        return Encoding.UTF8.GetBytes(EscapeSurrogates(whole.ToString()));
    }

    /// <summary>Reads a key in any of the forms that versions of Confluent's registry wrote; null for a key without an effect here.</summary>
    public static RegistryKey? Read(byte[] data)
    {
        JsonElement value = JsonObjectText.Parse(data);
        if (value.FindText("keytype") is not { } name || TypeOf(name) is not { } type)
            return null;
        int version = value.FindInt("version") ?? 0;
        string subject = value.FindText(type == RegistryKeyType.Context ? "context" : "subject") ?? "";
        if (type == RegistryKeyType.Schema && (subject.Length == 0 || version < 1))
            return null;
        // The NOOP of Confluent's registry.
        if (type == RegistryKeyType.LastId && subject.Length == 0)
            return null;
        return new RegistryKey(type, subject, type == RegistryKeyType.Schema ? version : 0);
    }

    // Jackson escapes characters beyond U+FFFF when it writes bytes, though not when it writes a string.
    private static string EscapeSurrogates(string json)
    {
        StringBuilder escaped = new(json.Length);
        foreach (char character in json)
        {
            if (char.IsSurrogate(character))
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}");
            else
                escaped.Append(character);
        }

        return escaped.ToString();
    }

    private static string NameOf(RegistryKeyType type) =>
        type switch
        {
            RegistryKeyType.Schema => "SCHEMA",
            RegistryKeyType.Config => "CONFIG",
            RegistryKeyType.Mode => "MODE",
            RegistryKeyType.Context => "CONTEXT",
            RegistryKeyType.DeleteSubject => "DELETE_SUBJECT",
            RegistryKeyType.LastId => "NOOP",
            _ => "CLEAR_SUBJECT",
        };

    private static RegistryKeyType? TypeOf(string name)
    {
        foreach (RegistryKeyType type in Enum.GetValues<RegistryKeyType>())
        {
            if (NameOf(type) == name)
                return type;
        }

        return null;
    }
}

using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Makes names valid for Kafka and Avro.</summary>
internal static class Names
{
    private const int ListedMax = 50;

    public static IReadOnlyList<string> Modes { get; } = ["none", "avro", "avro_unicode"];

    public static string Topic(string name) =>
        string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));

    /// <summary>
    /// Replaces the characters that Avro forbids: with an underscore, or in <c>avro_unicode</c> with their code, as in <c>_u002d</c>.
    /// </summary>
    public static string Adjust(string name, NameMode mode, bool allowsDots)
    {
        if (mode == NameMode.None)
            return name;
        StringBuilder adjusted = new();
        foreach (char c in name)
        {
            bool isFirst = adjusted.Length == 0;
            if (char.IsAsciiLetter(c) || (!isFirst && (char.IsAsciiDigit(c) || (c == '.' && allowsDots))))
                adjusted.Append(c);
            else if (mode == NameMode.Avro)
                adjusted.Append(char.IsAsciiDigit(c) ? $"_{c}" : "_");
            else
                adjusted.Append(Invariant($"_u{(c < 0x100 ? "00" : "")}{(int)c:x}"));
        }
        return adjusted.ToString();
    }

    /// <summary>Returns names for a message.</summary>
    public static string List(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(ListedMax)) + (names.Count > ListedMax ? Invariant($" and {names.Count - ListedMax} more") : "");
}

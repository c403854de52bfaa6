using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Declarative.Yaml;

/// <summary>Represents a key of a mapping with its value.</summary>
internal sealed record YamlEntry(string Key, Place Place, YamlValue Value);

/// <summary>
/// Represents a text, a list, a mapping or nothing. A scalar keeps its text, and its reader decides what it means, so that <c>no</c> and
/// <c>1.10</c> are names like any other. Methods throw a <see cref="ResourceException"/> for a value of another form.
/// </summary>
internal sealed record YamlValue(Place Place)
{
    public string? Text { get; init; }

    public IReadOnlyList<YamlValue>? Items { get; init; }

    public IReadOnlyList<YamlEntry>? Entries { get; init; }

    public bool IsEmpty => this is { Text: null, Items: null, Entries: null };

    /// <summary>Returns whether two words are the same apart from case, hyphens and underscores.</summary>
    public static bool IsWord(string text, string word) => Bare(text).Equals(Bare(word), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a mapping without the entries that have no value.</summary>
    public static YamlValue MapOf(Place place, params IEnumerable<(string Key, YamlValue? Value)> entries) =>
        new(place)
        {
            Entries = [.. entries.Where(static each => each.Value is not null).Select(each => new YamlEntry(each.Key, place, each.Value!))],
        };

    public string AsText() => Text ?? throw Expected("a text");

    public string AsName() => Text is { Length: > 0 } ? Text : throw Expected("a name");

    public int AsNumber(int min, int max) =>
        int.TryParse(Text, NumberStyles.Integer, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw Expected(max == int.MaxValue ? $"a whole number of at least {min}" : $"a whole number from {min} to {max}");

    public double AsPositive() =>
        double.TryParse(Text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && number > 0 && double.IsFinite(number)
            ? number
            : throw Expected("a number above 0");

    /// <summary>Returns a number of bytes, which may have a unit.</summary>
    public long AsSize() =>
        Text is not null && Amounts.TryParseSize(Text, out long bytes) ? bytes : throw Expected("a size such as 500K or 2M");

    public bool AsFlag() => bool.TryParse(Text, out bool flag) ? flag : throw Expected("true or false");

    /// <summary>Returns the value of one of some words.</summary>
    public T AsChoice<T>(params IReadOnlyList<(string Word, T Value)> choices) =>
        choices.Where(choice => IsWord(AsText(), choice.Word)).ToArray() is [var found, ..]
            ? found.Value
            : throw Place.Error(Unknown("value", AsText(), choices.Select(static choice => choice.Word)));

    /// <summary>Returns one of some words, as it is spelled among them.</summary>
    public string AsWord(params IEnumerable<string> words) => AsChoice([.. words.Select(static word => (word, word))]);

    /// <summary>Returns the items of a list. A single text stands for a list of one.</summary>
    public IReadOnlyList<YamlValue> AsList() =>
        Items
        ?? (
            IsEmpty ? []
            : Text is not null ? [this]
            : throw Expected("a list")
        );

    /// <summary>Returns the entries of a mapping whose keys the user chooses.</summary>
    public IReadOnlyList<YamlEntry> AsMap() => Entries ?? (IsEmpty ? [] : throw Expected("a mapping, with a colon after each name"));

    /// <summary>Returns a mapping that may have only the given keys.</summary>
    public YamlFields AsFields(params string[] keys)
    {
        Dictionary<string, YamlValue> found = [];
        foreach (YamlEntry entry in AsMap())
        {
            string key = Array.Find(keys, key => IsWord(entry.Key, key)) ?? throw entry.Place.Error(Unknown("key", entry.Key, keys));
            if (!found.TryAdd(key, entry.Value))
                throw entry.Place.Error($"'{key}' is given twice");
        }

        return new YamlFields(Place, found);
    }

    /// <summary>Returns the value of a key in a mapping that may have others; null if there is none.</summary>
    public YamlValue? Find(string key) =>
        Entries?.FirstOrDefault(entry => IsWord(entry.Key, key))?.Value is { IsEmpty: false } value ? value : null;

    private static string Bare(string word) => word.Trim().Replace("-", "").Replace("_", "");

    private static string Unknown(string what, string text, IEnumerable<string> known) =>
        NearestName.Among(known, text.ToLowerInvariant()) is { } nearest
            ? $"unknown {what} '{Shortened(text)}'; did you mean '{nearest}'?"
            : $"unknown {what} '{Shortened(text)}'; expected {string.Join(", ", known)}";

    private static string Shortened(string text) => text.Length > 60 ? $"{text[..60]}…" : text;

    // Not the text itself, which may be a password in the wrong place.
    private ResourceException Expected(string what) => Place.Error($"expected {what}");
}

/// <summary>Represents a mapping with known keys.</summary>
internal sealed class YamlFields(Place place, Dictionary<string, YamlValue> values)
{
    /// <summary>Gets the value of a key; null if it is absent or empty.</summary>
    public YamlValue? this[string key] => values.GetValueOrDefault(key) is { IsEmpty: false } value ? value : null;

    /// <summary>
    /// Returns the value of a key whose absence widens a rule, and which an unset variable of a template must not leave empty.
    /// </summary>
    /// <exception cref="ResourceException">The key is there without a value.</exception>
    public YamlValue? IfGiven(string key) =>
        values.GetValueOrDefault(key) is { IsEmpty: true } empty ? throw empty.Place.Error($"'{key}' has no value") : this[key];

    /// <exception cref="ResourceException">The key has no value.</exception>
    public YamlValue Require(string key) => this[key] ?? throw place.Error($"'{key}' is missing");
}

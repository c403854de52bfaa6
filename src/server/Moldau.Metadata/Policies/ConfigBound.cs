using System.Globalization;
using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Policies;

/// <summary>Represents the values that a policy allows for a topic config: a range of numbers, or a fixed value.</summary>
/// <param name="Key">The key of topics.</param>
/// <param name="Min">The lowest value in canonical form; null if there is none. A fixed value is both ends.</param>
/// <param name="Max">The highest value in canonical form; null if there is none.</param>
public sealed record ConfigBound(ConfigKey Key, string? Min, string? Max)
{
    private const string Dots = "..";

    /// <summary>Gets whether only one value is allowed.</summary>
    public bool IsFixed => Min == Max;

    /// <summary>Gets the bound as a phrase, such as <c>at least 2</c>.</summary>
    public string Phrase =>
        (Min, Max) switch
        {
            _ when IsFixed => $"only {Min}",
            (null, _) => $"at most {Max}",
            (_, null) => $"at least {Min}",
            _ => $"{Min} to {Max}",
        };

    /// <summary>Parses <c>VALUE</c>, <c>MIN..MAX</c>, <c>MIN..</c> or <c>..MAX</c>.</summary>
    /// <exception cref="FormatException">The text is invalid for the key.</exception>
    public static ConfigBound Parse(ConfigKey key, string text)
    {
        if (!IsNumber(key) || text.Split(Dots, StringSplitOptions.TrimEntries) is not [var min, var max])
        {
            string only = ParseValue(key, text);
            return new ConfigBound(key, only, only);
        }

        var bound = new ConfigBound(key, min.Length == 0 ? null : ParseValue(key, min), max.Length == 0 ? null : ParseValue(key, max));
        if (bound is { Min: null, Max: null })
            throw new FormatException($"{key.Name}={text} has no end");
        if (bound.Rank(bound.Min) > bound.Rank(bound.Max))
            throw new FormatException($"{key.Name}={text} allows no value, because its minimum is above its maximum");
        return bound;
    }

    /// <summary>Returns a value of a key in canonical form.</summary>
    /// <exception cref="FormatException">The key does not take the value.</exception>
    public static string ParseValue(ConfigKey key, string text)
    {
        if (key.Objection(text) is { } reason)
            throw new FormatException($"{key.Name} cannot be {text}: {reason}");
        if (IsNumber(key) && RankOf(key, text) is null)
            throw new FormatException($"{key.Name} cannot be {text}: it is not a number");
        return key.Normalize(text);
    }

    /// <summary>Returns whether a value of a key means that there is no limit.</summary>
    public static bool IsUnlimited(ConfigKey key, string? value) =>
        (key == TopicKeys.RetentionMs || key == TopicKeys.RetentionBytes || TopicValues.WholeOf(key) is not null)
        && ConfigText.TryWhole(value ?? "", out long number)
        && number < 0;

    /// <summary>Returns whether the bound allows a value.</summary>
    public bool Allows(string? value) => value is not null && AreSame(Nearest(value), value);

    /// <summary>Returns the allowed value that is closest to a value.</summary>
    public string Nearest(string? value)
    {
        if (Rank(value) is not { } rank)
            return Min ?? Max!;
        if (rank < Rank(Min))
            return Min!;
        return rank > Rank(Max) ? Max! : value!;
    }

    /// <summary>Returns whether a change keeps a value, or moves it towards the bound without passing it.</summary>
    public bool IsNoWorse(string? before, string? after)
    {
        if (AreSame(before, after))
            return true;
        return (Rank(before) <= Rank(after) && Rank(after) < Rank(Min)) || (Rank(before) >= Rank(after) && Rank(after) > Rank(Max));
    }

    /// <summary>Returns the text that <see cref="Parse"/> reads.</summary>
    public override string ToString() => IsFixed ? Min! : $"{Min}{Dots}{Max}";

    private static bool IsNumber(ConfigKey key) => key.Type is ConfigType.Int or ConfigType.Short or ConfigType.Long or ConfigType.Double;

    // A decimal holds every long exactly. Null for what has no order, such as text and NaN.
    private static decimal? RankOf(ConfigKey key, string? value)
    {
        if (value is null || !IsNumber(key))
            return null;
        if (IsUnlimited(key, value))
            return decimal.MaxValue;
        return decimal.TryParse(key.Normalize(value), NumberStyles.Float, CultureInfo.InvariantCulture, out decimal rank) ? rank : null;
    }

    private decimal? Rank(string? value) => RankOf(Key, value);

    private bool AreSame(string? one, string? other)
    {
        if (one is null || other is null)
            return one == other;
        if (Rank(one) is { } rank)
            return rank == Rank(other);
        return Key.Type == ConfigType.List
            ? ConfigText.List(one).ToHashSet(StringComparer.Ordinal).SetEquals(ConfigText.List(other))
            : Key.Normalize(one) == Key.Normalize(other);
    }
}

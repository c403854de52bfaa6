using System.Globalization;

namespace Moldau.Metadata.Configuration;

/// <summary>Restricts the values of a key beyond their type.</summary>
/// <param name="text">The allowed values, as Kafka prints them.</param>
/// <param name="objection">Returns why a value is invalid; null if it is valid.</param>
public sealed class ConfigRule(string text, Func<object?, string?> objection)
{
    /// <summary>Gets the allowed values, as Kafka prints them.</summary>
    public string Text { get; } = text;

    /// <summary>Gets whether duplicate entries of a list are removed before the check, as Kafka does for most lists.</summary>
    public bool IsOfDistinctEntries { get; private init; }

    /// <summary>Returns why a value is invalid; null if it is valid.</summary>
    public string? Objection(object? value) => objection(value);

    public static ConfigRule AtLeast(double minimum) =>
        new($"[{Number(minimum)},...]", value =>
            value is null || Convert.ToDouble(value, CultureInfo.InvariantCulture) >= minimum
                ? null
                : $"Value must be at least {Number(minimum)}"
        );

    public static ConfigRule Between(double minimum, double maximum) =>
        new($"[{Number(minimum)},...,{Number(maximum)}]", value => Outside(value, minimum, maximum));

    public static ConfigRule BetweenOr(double minimum, double maximum, int other) =>
        new($"[{Number(minimum)},...,{Number(maximum)}] or {other}", value =>
            Convert.ToDouble(value, CultureInfo.InvariantCulture) == other || Outside(value, minimum, maximum) is null
                ? null
                : $"Value must be between {Number(minimum)} and {Number(maximum)}, or {other}"
        );

    public static ConfigRule OneOf(params string[] values) =>
        new($"[{string.Join(", ", values)}]", value =>
            value is string text && values.Contains(text, StringComparer.Ordinal)
                ? null
                : $"String must be one of: {string.Join(", ", values)}"
        );

    public static ConfigRule OneOfIgnoringCase(params string[] values) =>
        new($"(case insensitive) [{string.Join(", ", values)}]", value =>
            value is string text && values.Contains(text, StringComparer.OrdinalIgnoreCase)
                ? null
                : $"String must be one of (case insensitive): {string.Join(", ", values)}"
        );

    public static ConfigRule NonEmpty { get; } = new("non-empty string", value => value is "" ? "String must be non-empty" : null);

    public static ConfigRule NonNull { get; } = new("non-null string", value => value is null ? "Value must be non-null" : null);

    /// <summary>Gets the rule for lists without empty entries. Duplicates are removed.</summary>
    public static ConfigRule DistinctList { get; } = new("", EntryObjection) { IsOfDistinctEntries = true };

    /// <summary>Gets the rule as <see cref="DistinctList"/>, for lists that must not be empty if they are set.</summary>
    public static ConfigRule NonEmptyDistinctList { get; } = new("", AnyEntryObjection) { IsOfDistinctEntries = true };

    /// <summary>Gets the rule as <see cref="NonEmptyDistinctList"/>, for keys where Kafka prints the rule.</summary>
    public static ConfigRule NonEmptyList { get; } = new("non-empty list", AnyEntryObjection) { IsOfDistinctEntries = true };

    /// <summary>Returns the rule for lists of known values.</summary>
    public static ConfigRule ListOf(bool emptyAllowed, params string[] values) => new($"[{string.Join(", ", values)}]", value =>
        {
            IReadOnlyList<string> list = value as IReadOnlyList<string> ?? [];
            if (list.Count == 0)
                return emptyAllowed ? null : $"List must not be empty; it takes: {string.Join(", ", values)}";
            string? unknown = list.FirstOrDefault(entry => !values.Contains(entry, StringComparer.Ordinal));
            return unknown is null ? null : $"'{unknown}' is not one of: {string.Join(", ", values)}";
        }) { IsOfDistinctEntries = true };

    /// <summary>Gets the rule for lists of throttled replicas: <c>*</c>, or pairs of partition and broker.</summary>
    public static ConfigRule ThrottledReplicas { get; } = new("[partitionId]:[brokerId],[partitionId]:[brokerId],...", value =>
        {
            IReadOnlyList<string> list = value as IReadOnlyList<string> ?? [];
            bool good = list.Count == 0 || list is ["*"] || list.All(IsPair);
            return good ? null : "Value must be '*' or pairs of numbers, [partitionId]:[brokerId], separated by commas";
        });

    /// <summary>Gets the rule for <c>share.auto.offset.reset</c>.</summary>
    public static ConfigRule OffsetReset { get; } =
        new("[latest, earliest, by_duration:PnDTnHnMn.nS]", value =>
            value is string text && ShareOffsetReset.IsReadable(text) ? null : ShareOffsetReset.Objection
        );

    private static string? EntryObjection(object? value) =>
        value is IReadOnlyList<string> list && list.Any(entry => entry.Length == 0) ? "List must not hold empty entries" : null;

    private static string? AnyEntryObjection(object? value) =>
        value is IReadOnlyList<string> { Count: 0 } ? "List must not be empty" : EntryObjection(value);

    private static string? Outside(object? value, double minimum, double maximum)
    {
        double number = Convert.ToDouble(value, CultureInfo.InvariantCulture);
        return number < minimum ? $"Value must be at least {Number(minimum)}"
            : number > maximum ? $"Value must be no more than {Number(maximum)}"
            : null;
    }

    private static bool IsPair(string text)
    {
        int colon = text.IndexOf(':');
        // .NET ignores NUL characters at the end of a number, and Apache Kafka does not.
        return colon > 0
            && !text.Contains('\0')
            && int.TryParse(text.AsSpan(0, colon), NumberStyles.None, CultureInfo.InvariantCulture, out _)
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _);
    }

    private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
}

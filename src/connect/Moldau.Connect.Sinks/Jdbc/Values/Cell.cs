namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Specifies what a column does to a value. A later member is worse.</summary>
internal enum Fit
{
    Exact,

    /// <summary>The column takes the value, but rounds it or gives it another meaning.</summary>
    Changed,

    /// <summary>The column cannot hold the value.</summary>
    Impossible,
}

/// <summary>Represents a value as the text that PostgreSQL casts to the type of its column.</summary>
/// <param name="Effect">What the column would do, if the value does not fit exactly. It continues "the column would".</param>
internal readonly record struct Cell(string Text, Fit Fit = Fit.Exact, string? Effect = null)
{
    public static Cell OutOfRange { get; } = new("", Fit.Impossible, "overflow");

    public static Cell OfOtherType { get; } = new("", Fit.Impossible, "refuse a value of that type");

    public static Cell Changed(string text, string effect) => new(text, Fit.Changed, effect);

    public static Cell RoundedIf(bool isRounded, string text) => isRounded ? Changed(text, "round the value") : new(text);
}

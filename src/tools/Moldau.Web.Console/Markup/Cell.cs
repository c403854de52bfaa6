using System.Globalization;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;

namespace Moldau.Web.Markup;

/// <summary>Defines how a state stands out. Each has a sign as well as a colour.</summary>
internal enum Tone
{
    Plain,
    Good,
    Warning,
    Bad,
}

/// <summary>Represents a cell of a <see cref="Table"/>.</summary>
/// <param name="Text">The text.</param>
/// <param name="Number">The value by which a column of numbers is sorted; null if it is unknown.</param>
internal readonly record struct Cell(string Text, double? Number = null)
{
    /// <summary>The text of a cell without a value.</summary>
    public const string None = "–";

    /// <summary>Gets the address behind the text; null if there is none.</summary>
    public string? Link { get; init; }

    /// <summary>Gets how the cell stands out.</summary>
    public Tone Tone { get; init; }

    /// <summary>Gets the class of the style for <see cref="Tone"/>; empty for none.</summary>
    public string ToneClass =>
        Tone switch
        {
            Tone.Good => "is-good",
            Tone.Warning => "is-warning",
            Tone.Bad => "is-bad",
            _ => "",
        };

    /// <summary>Gets whether the text may take several lines.</summary>
    public bool IsLong { get; init; }

    /// <summary>Gets a function that writes a drawing or a form in place of the text; null to show the text.</summary>
    public Action<Html>? Content { get; init; }

    /// <summary>Returns a cell with a text; a dash if there is none.</summary>
    public static Cell Of(string? text) => new(text is { Length: > 0 } ? text : None);

    /// <summary>Returns a cell with the first items of a list, and the number of the others.</summary>
    public static Cell List<T>(IReadOnlyCollection<T> items, int named) =>
        Of(Phrases.List(items.Select(static item => $"{item}"), named)) with
        {
            IsLong = true,
        };

    /// <summary>Returns a cell with an amount.</summary>
    public static Cell Count(long? number) => new(Numbers.Of(number), number);

    /// <summary>Returns a cell with a number that may have a fraction.</summary>
    public static Cell Fraction(double number) => new(number.ToString("#,0.##", CultureInfo.InvariantCulture), number);

    /// <summary>Returns a cell with a number that names something, and so has no separators.</summary>
    public static Cell Id(long? number) => new(number is null ? None : $"{number}", number);

    /// <summary>Returns a cell with a size.</summary>
    public static Cell Bytes(long? bytes) => new(bytes is { } known ? ByteSize.Text(known) : None, bytes);

    /// <summary>Returns a cell with a time span.</summary>
    public static Cell Seconds(long? seconds) => new(Numbers.Duration(seconds), seconds);

    /// <summary>Returns a cell with an amount per second.</summary>
    public static Cell Rate(double? rate) => new(rate is { } known ? Phrases.Rate(known) : None, rate);

    /// <summary>Returns a cell with a link to a topic.</summary>
    public static Cell Topic(string name) => new(name) { Link = $"topic?name={Uri.EscapeDataString(name)}" };

    /// <summary>Returns a cell with links to the first topics of a list, and the number of the others.</summary>
    public static Cell Topics(IReadOnlyCollection<string> names, int named)
    {
        Cell list = List(names, named);
        return names.Count == 0 ? list : list with { Content = WriteLinks };

        void WriteLinks(Html html)
        {
            html.Write($"<span>");
            foreach ((int index, string name) in names.Take(named).Index())
                html.Write($"{(index > 0 ? ", " : "")}<a href=\"{Topic(name).Link}\">{name}</a>");
            html.Write($"{(names.Count > named ? $" and {names.Count - named} more" : "")}</span>");
        }
    }

    /// <summary>Returns a cell with a link to a group.</summary>
    public static Cell Group(string id) => new(id) { Link = $"group?id={Uri.EscapeDataString(id)}" };

    /// <summary>Returns a cell with a link to the clients with an id.</summary>
    public static Cell Client(string id) => new(id.Length > 0 ? id : "(no id)") { Link = $"client?id={Uri.EscapeDataString(id)}" };

    /// <summary>Returns a cell with a link to a broker; a dash for a negative id.</summary>
    public static Cell Broker(int id) => id < 0 ? Id(null) : Id(id) with { Link = $"broker?id={id}" };
}

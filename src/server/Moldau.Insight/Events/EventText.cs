using System.Text;

namespace Moldau.Insight;

/// <summary>Formats the values of fields.</summary>
public static class EventText
{
    /// <summary>Maximum number of items that a list names.</summary>
    private const int NamedItems = 8;

    /// <summary>Length of a list beyond which items are only counted, so that <see cref="Occurrence"/> does not cut off their number.</summary>
    private const int ListLength = Occurrence.TextLength - 60;

    /// <summary>Returns the first items and the number of the others: <c>a, b and 7 more</c>.</summary>
    public static string ListOf(IReadOnlyCollection<string> items) => ListOf(items, static item => item);

    /// <inheritdoc cref="ListOf(IReadOnlyCollection{string})"/>
    public static string ListOf<T>(IReadOnlyCollection<T> items, Func<T, string> textOf)
    {
        var list = new StringBuilder();
        int named = 0;
        foreach (string text in items.Take(NamedItems).Select(textOf))
        {
            if (named > 0 && list.Length + text.Length > ListLength)
                break;
            list.Append(named++ > 0 ? ", " : "").Append(text);
        }

        return named < items.Count ? $"{list} and {items.Count - named} more" : list.ToString();
    }
}

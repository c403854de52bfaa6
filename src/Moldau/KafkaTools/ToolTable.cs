namespace Moldau.KafkaTools;

/// <summary>Prints rows in the left-aligned columns of Kafka's tools.</summary>
internal sealed class ToolTable<T>(IReadOnlyCollection<T> rows)
{
    private readonly List<string[]> columns = [];

    /// <summary>Adds a column that longer values overflow. A null value is printed as a dash.</summary>
    public void Fixed(string title, int width, Func<T, object?> value) =>
        columns.Add([title.PadRight(width), .. rows.Select(row => $"{value(row) ?? "-"}".PadRight(width))]);

    /// <summary>Adds a column that grows to its longest value.</summary>
    public void Growing(string title, int widthMin, Func<T, object?> value) =>
        Fixed(title, rows.Select(row => $"{value(row)}".Length).Append(widthMin).Max(), value);

    public void Print(string separator = " ", string ending = "")
    {
        for (int row = 0; row <= rows.Count; row++)
            Console.WriteLine(string.Join(separator, columns.Select(column => column[row])) + ending);
    }
}

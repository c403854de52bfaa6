using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a table that the stream has described, with the rows of the change that is being decoded.</summary>
internal sealed class StreamedTable(Relation relation)
{
    public Relation Relation => relation;

    /// <summary>Gets or sets the survey by which <see cref="Target"/> was found; null before the first change.</summary>
    public Survey? RoutedBy { get; set; }

    /// <summary>Gets or sets the table whose topic gets the changes; null if they are not captured.</summary>
    public Target? Target { get; set; }

    /// <summary>Gets or sets the layout, which a table with a target has.</summary>
    public TableLayout? Layout { get; set; }

    /// <summary>Gets or sets a column of the records' key that old rows lack, or null.</summary>
    public string? KeyOutsideIdentity { get; set; }

    /// <summary>Gets or sets whether the target has <c>REPLICA IDENTITY FULL</c> and partitions.</summary>
    public bool IsFullExpected { get; set; }

    /// <summary>Gets or sets the cells that the post-processor reads again if a change lacks their values.</summary>
    public int[] ReselectedCells { get; set; } = [];

    /// <summary>Gets or sets whether the stream has had no change of the table since it was truncated, or got its target.</summary>
    public bool AwaitsFirstChange { get; set; }

    public object?[] Cells { get; } = new object?[relation.Columns.Count];

    public object?[] OldCells { get; } = new object?[relation.Columns.Count];

    /// <summary>Gets whether the change has an old row.</summary>
    public bool HasOld { get; private set; }

    /// <summary>Gets the cells with a TOAST value that the change has left as it was, and therefore lacks.</summary>
    public List<int> Unchanged { get; } = [];

    /// <summary>Parses the message of an insert, update or delete.</summary>
    public void Parse(ReadOnlySpan<byte> bytes)
    {
        MessageReader message = new(bytes);
        char kind = message.Tag();
        message.Id();
        Unchanged.Clear();
        HasOld = message.Next is 'K' or 'O';
        if (HasOld)
            ParseRow(ref message, OldCells, isOld: true);
        if (kind != 'D')
            ParseRow(ref message, Cells, isOld: false);
    }

    /// <summary>Returns PostgreSQL's texts of some cells after the change that was parsed last. One without a value is null.</summary>
    public string?[] TextsOf(int[] wanted, ReadOnlySpan<byte> bytes)
    {
        var texts = new string?[wanted.Length];
        MessageReader message = new(bytes);
        message.Bytes(5); // The kind of change, and the table.
        // An unchanged TOAST value is only in the old row.
        for (int row = HasOld ? 0 : 1; row < 2; row++)
        {
            message.Bytes(3);
            for (int cell = 0; cell < Cells.Length; cell++)
            {
                char form = message.Tag();
                ReadOnlySpan<byte> text = form == 't' ? message.Bytes(message.Int32()) : default;
                int place = wanted.IndexOf(cell);
                if (place >= 0 && form != 'u')
                    texts[place] = form == 't' ? Encoding.UTF8.GetString(text) : null;
            }
        }
        return texts;
    }

    /// <summary>Puts the placeholder into the cells that still lack their value.</summary>
    public void FillUnchanged()
    {
        foreach (int cell in Unchanged)
            Cells[cell] = Layout!.Unavailable(cell, IsFullExpected);
    }

    private void ParseRow(ref MessageReader message, object?[] cells, bool isOld)
    {
        TableLayout layout = Layout!;
        message.Bytes(3); // The kind of row, and the number of columns.
        for (int cell = 0; cell < cells.Length; cell++)
        {
            char form = message.Tag();
            if (form == 't')
            {
                cells[cell] = layout.Parse(cell, message.Bytes(message.Int32()), isOld);
                continue;
            }
            bool isUnchanged = form == 'u' && !isOld;
            cells[cell] = isUnchanged && HasOld ? OldCells[cell] : null;
            if (isUnchanged && cells[cell] is null)
                Unchanged.Add(cell);
        }
    }
}

using Moldau.DataFiles;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Decoding;

/// <summary>Represents the wish for a column of numbers or dates with a wider type.</summary>
internal sealed record Widening(IcebergField Column, IcebergType Type);

/// <summary>
/// Notes how a table must change to hold the JSON that is being read. Each wish is either granted or refused before the record is read again,
/// and what is refused is rescued.
/// </summary>
/// <param name="widens">Whether columns may get another type.</param>
internal sealed class JsonGrowth(bool widens)
{
    private static readonly IcebergType Text = new(TypeKind.String, []);

    private readonly HashSet<(int Id, IcebergType Type)> refused = [];
    private JsonShape? row;
    private bool isFull;

    public bool Widens => widens;

    public bool WantsFields { get; private set; }

    public Widening? Widening { get; private set; }

    /// <summary>Gets or sets whether a value that needs a wider column is rescued for now.</summary>
    public bool PostponesWidening { get; set; }

    public bool HasWish => WantsFields || Widening is not null;

    /// <summary>Gets or sets whether new fields are refused.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>Sets the shape that has all columns.</summary>
    public void Follow(JsonShape shape) => (row, isFull) = (shape, shape.Size >= JsonInference.FieldsMax);

    public void Clear() => (WantsFields, Widening) = (false, null);

    public void Refuse(Widening wish) => refused.Add((wish.Column.Id, wish.Type));

    public void NoteField(JsonShape around, string name, ReadOnlySpan<byte> value) =>
        WantsFields =
            WantsFields
            || (
                !IsSuspended
                && !isFull
                && name.Length <= JsonInference.NameLettersMax
                && (around == row || around.Parts.Length < JsonInference.PropertiesMax)
                && JsonParts.HasScalar(value)
            );

    public void NoteNumber(IcebergField column, ReadOnlySpan<byte> text)
    {
        if (!widens || PostponesWidening || JsonNumber.RankOf(column.Type) is not (>= 0 and var current))
            return;
        JsonNumber number = JsonNumber.Parse(text);
        for (int rank = current + 1; rank < JsonNumber.Types.Length && Widening is null; rank++)
        {
            if (!refused.Contains((column.Id, JsonNumber.Types[rank])) && number.Suits(JsonNumber.Types[rank]))
                Widening = new Widening(column, JsonNumber.Types[rank]);
        }
    }

    /// <summary>Notes text that its column does not hold. A date has one spelling, so a column of dates can become the text that they were.</summary>
    public void NoteText(IcebergField column)
    {
        if (widens && !PostponesWidening && column.Type.Kind == TypeKind.Date && !refused.Contains((column.Id, Text)))
            Widening ??= new Widening(column, Text);
    }
}

using System.Text.Json;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Represents the wish for a column of numbers with a wider type.</summary>
/// <param name="Rank">The position of that type in <see cref="JsonNumber.Types"/>.</param>
internal sealed record Widening(IcebergField Column, int Rank);

/// <summary>
/// Notes how a table must change to hold the JSON that is being read. Each wish is either granted or refused before the record is read again,
/// and what is refused is rescued.
/// </summary>
/// <param name="widens">Whether columns may get another type.</param>
internal sealed class JsonGrowth(bool widens)
{
    private readonly HashSet<(int Id, int Rank)> refused = [];
    private JsonShape? row;
    private bool isFull;

    public bool WantsFields { get; private set; }

    public Widening? Widening { get; private set; }

    public bool HasWish => WantsFields || Widening is not null;

    /// <summary>Gets or sets whether new fields are refused.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>Sets the shape that has all columns.</summary>
    public void Follow(JsonShape shape) => (row, isFull) = (shape, shape.Size >= JsonInference.FieldsMax);

    public void Clear() => (WantsFields, Widening) = (false, null);

    public void Refuse(Widening wish) => refused.Add((wish.Column.Id, wish.Rank));

    public void NoteField(JsonShape around, string name, ReadOnlySpan<byte> value) =>
        WantsFields =
            WantsFields
            || (
                !IsSuspended
                && !isFull
                && name.Length <= JsonInference.NameLettersMax
                && (around == row || around.Parts.Length < JsonInference.PropertiesMax)
                && HasScalar(value)
            );

    public void NoteNumber(IcebergField column, ReadOnlySpan<byte> text)
    {
        if (!widens || JsonNumber.RankOf(column.Type) is not (>= 0 and var current))
            return;
        JsonNumber number = JsonNumber.Parse(text);
        for (int rank = current + 1; rank < JsonNumber.Types.Length && Widening is null; rank++)
        {
            if (!refused.Contains((column.Id, rank)) && number.Suits(JsonNumber.Types[rank]))
                Widening = new Widening(column, rank);
        }
    }

    // Nulls and empty arrays and objects say nothing about a type.
    private static bool HasScalar(ReadOnlySpan<byte> json)
    {
        for (Utf8JsonReader reader = JsonParts.ReaderOf(json); reader.Read(); )
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False)
                return true;
        }
        return false;
    }
}

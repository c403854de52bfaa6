namespace Moldau.Connect.Sinks;

/// <summary>Reads the struct in which Debezium sends a <c>numeric</c> that has no fixed scale.</summary>
internal static class VariableDecimal
{
    public static bool Is(Schema? schema) => schema?.Name == "io.debezium.data.VariableScaleDecimal";

    /// <summary>Returns the number in a struct, or null if the struct is of another kind.</summary>
    /// <exception cref="DataException">The number has no digits.</exception>
    public static BigDecimal? Of(Struct value) =>
        Is(value.Schema) && value.Values is [int scale, byte[] digits] ? BigDecimal.FromBytes(digits, scale) : null;
}

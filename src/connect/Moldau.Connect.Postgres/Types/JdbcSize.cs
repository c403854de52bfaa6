namespace Moldau.Connect.Postgres;

/// <summary>Describes a column as PostgreSQL's JDBC driver does, because Debezium passes that on and decides by it.</summary>
internal static class JdbcSize
{
    public static string TypeName(Column column) =>
        (column.Type.Name, column.Default?.Contains("nextval(", StringComparison.Ordinal)) switch
        {
            ("int2", true) => "smallserial",
            ("int4", true) => "serial",
            ("int8", true) => "bigserial",
            var (name, _) => name,
        };

    public static (int Length, int? Scale) Of(Column column)
    {
        (SqlType type, int modifier) = column.Type.Resolve(column.Modifier);
        int digits = modifier < 0 ? 6 : modifier;
        int fraction = digits switch
        {
            0 => 0,
            1 => 3,
            _ => digits + 1,
        };
        return (type.Element ?? type).Name switch
        {
            "bool" or "char" => (1, 0),
            "int2" => (5, 0),
            "int4" or "oid" => (10, 0),
            "int8" => (19, 0),
            "float4" => (8, 8),
            "float8" => (17, 17),
            "numeric" when modifier < 0 => (0, null),
            "numeric" => DecimalTypes.Unpack(modifier),
            "bpchar" or "varchar" when modifier >= 0 => (modifier - 4, 0),
            "bit" or "varbit" when modifier >= 0 => (modifier, 0),
            "date" => (13, 0),
            "time" => (8 + fraction, digits),
            "timetz" => (14 + fraction, digits),
            "timestamp" => (22 + fraction, digits),
            "timestamptz" => (28 + fraction, digits),
            "interval" => (49, Math.Min(6, digits & 0xffff)),
            _ => (int.MaxValue, 0),
        };
    }
}

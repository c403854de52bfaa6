using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Represents a logical type of Kafka Connect or Debezium for dates and times.</summary>
/// <param name="Unit">The unit of a number that is a time; null for days and for text.</param>
/// <param name="IsText">Whether the value is text of ISO 8601.</param>
internal sealed record ConnectType(TypeKind Kind, TimeUnit? Unit = null, bool IsText = false)
{
    public const string Decimal = "org.apache.kafka.connect.data.Decimal",
        VariableScaleDecimal = "io.debezium.data.VariableScaleDecimal";

    public bool IsTimeOfDay => Kind == TypeKind.Long;

    public static ConnectType? Find(string? name) =>
        name switch
        {
            "org.apache.kafka.connect.data.Date" or "io.debezium.time.Date" => new(TypeKind.Date),
            "org.apache.kafka.connect.data.Time" or "io.debezium.time.Time" => new(TypeKind.Long, TimeUnit.Millis),
            "io.debezium.time.MicroTime" => new(TypeKind.Long, TimeUnit.Micros),
            "io.debezium.time.NanoTime" => new(TypeKind.Long, TimeUnit.Nanos),
            "org.apache.kafka.connect.data.Timestamp" => new(TypeKind.TimestampTz, TimeUnit.Millis),
            // These are columns without a time zone.
            "io.debezium.time.Timestamp" => new(TypeKind.Timestamp, TimeUnit.Millis),
            "io.debezium.time.MicroTimestamp" => new(TypeKind.Timestamp, TimeUnit.Micros),
            "io.debezium.time.NanoTimestamp" => new(TypeKind.Timestamp, TimeUnit.Nanos),
            "io.debezium.time.IsoTimestamp" => new(TypeKind.Timestamp, IsText: true),
            "io.debezium.time.ZonedTimestamp" => new(TypeKind.TimestampTz, IsText: true),
            _ => null,
        };
}

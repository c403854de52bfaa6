using System.Diagnostics.CodeAnalysis;
using Avro;
using Avro.Specific;

namespace Moldau.Client.Schemas.Tests.Parcels;

public enum Speed
{
    Normal,
    Express,
}

/// <summary>A record in the form in which avrogen generates it.</summary>
[SuppressMessage("Naming", "CA1707", Justification = "Confluent's serializers look for the field _SCHEMA.")]
public sealed class Parcel : ISpecificRecord
{
    public static readonly Schema _SCHEMA = Schema.Parse(
        """
        {"type":"record","name":"Parcel","namespace":"Moldau.Client.Schemas.Tests.Parcels","fields":[
          {"name":"number","type":"long"},
          {"name":"speed","type":{"type":"enum","name":"Speed","symbols":["Normal","Express"]},"default":"Express"},
          {"name":"sent","type":{"type":"long","logicalType":"timestamp-millis"},"default":0},
          {"name":"price","type":["null",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}],"default":null},
          {"name":"parts","type":{"type":"array","items":"Parcel"},"default":[]},
          {"name":"labels","type":{"type":"map","values":["int","long","string"]},"default":{}}]}
        """
    );

    public Schema Schema => _SCHEMA;

    public long Number { get; set; }

    public Speed Speed { get; set; }

    public DateTime Sent { get; set; } = DateTime.UnixEpoch;

    public AvroDecimal? Price { get; set; }

    public IList<Parcel> Parts { get; set; } = new List<Parcel>();

    public IDictionary<string, object> Labels { get; set; } = new Dictionary<string, object>();

    public object? Get(int fieldPos) => new object?[] { Number, Speed, Sent, Price, Parts, Labels }[fieldPos];

    public void Put(int fieldPos, object fieldValue) =>
        _ = fieldPos switch
        {
            0 => Number = (long)fieldValue,
            1 => Speed = (Speed)fieldValue,
            2 => Sent = (DateTime)fieldValue,
            3 => Price = (AvroDecimal?)fieldValue,
            4 => Parts = (IList<Parcel>)fieldValue,
            _ => (object?)(Labels = (IDictionary<string, object>)fieldValue),
        };
}

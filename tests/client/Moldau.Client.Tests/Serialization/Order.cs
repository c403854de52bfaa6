using System.Text.Json.Serialization;

namespace Moldau.Client.Tests.Serialization;

internal sealed record Order(int Number, string Article = "");

internal sealed record Invoice(int Order);

internal readonly record struct Price(int Cents);

internal sealed record Share(int Parts)
{
    public int Percent => 100 / Parts;
}

[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Invoice))]
[JsonSerializable(typeof(Share))]
[JsonSerializable(typeof(Price))]
[JsonSerializable(typeof(Price?))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class ShopJson : JsonSerializerContext;

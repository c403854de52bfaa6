using System.Text.Json.Serialization;

namespace Moldau.Api.Tests.Manual;

// The types that the samples declare or assume, unless the file of a page has its own.

internal sealed record Order(int Number);

internal sealed record Invoice(int Order);

internal interface IOrderEvent;

internal sealed record Ordered(int Number) : IOrderEvent;

internal sealed record Paid(int Number) : IOrderEvent;

// The JSON source generator fails if two contexts in an assembly have the same name, so this one has the attributes of all samples.
[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Order)), JsonSerializable(typeof(Invoice))]
[JsonSerializable(typeof(Ordered)), JsonSerializable(typeof(Paid))]
internal sealed partial class ShopJson : JsonSerializerContext;

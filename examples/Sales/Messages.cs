using System.Text.Json.Serialization;

namespace Sales;

/// <summary>An order, with the time at which it was placed.</summary>
public sealed record Order(string CustomerId, decimal Total, DateTimeOffset Placed);

/// <summary>A customer, whose id is the key of the record.</summary>
public sealed record Customer(string Region);

/// <summary>An order in the region of its customer.</summary>
public sealed record Sale(decimal Total, string Region);

/// <summary>The probability that a sale is a fraud.</summary>
public sealed record Score(Sale Sale, double Risk);

/// <summary>The types in topics and stores. The sums of the revenue are decimals.</summary>
[JsonSerializable(typeof(Order)), JsonSerializable(typeof(Customer)), JsonSerializable(typeof(Sale)), JsonSerializable(typeof(Score))]
[JsonSerializable(typeof(decimal))]
public sealed partial class ShopJson : JsonSerializerContext;

using System.Text.Json.Serialization;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Tests;

internal sealed record Order(string CustomerId, decimal Total, DateTimeOffset Placed = default);

internal sealed record Customer(string Region);

internal sealed record Sale(decimal Total, string Region);

internal sealed record Score(double Risk);

internal interface IFraudCheck
{
    Task<Score> ScoreAsync(Sale sale, CancellationToken cancellation);
}

[JsonSerializable(typeof(Order)), JsonSerializable(typeof(Customer)), JsonSerializable(typeof(Sale)), JsonSerializable(typeof(Score))]
[JsonSerializable(typeof(List<string>))]
internal sealed partial class ShopJson : JsonSerializerContext
{
    public static SerdeSet Serdes => SerdeSet.Default.WithJson(Default);
}

/// <summary>Finds every sale above 1,000 suspicious.</summary>
internal sealed class FraudCheck : IFraudCheck
{
    public async Task<Score> ScoreAsync(Sale sale, CancellationToken cancellation)
    {
        await Task.Yield();
        return new Score(sale.Total > 1000 ? 1 : 0);
    }
}

using Moldau.Streams;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/streams/time.md.</summary>
internal static class StreamsTimeSamples
{
    public static void ChooseTime(TopologyBuilder app)
    {
        app.Stream<string, Order>("orders", time: order => order.Placed);
    }

    public static void AllowLag(TopologyBuilder app)
    {
        app.AllowLag("payments", TimeSpan.FromMinutes(2));
    }

    internal sealed record Order(DateTimeOffset Placed);
}

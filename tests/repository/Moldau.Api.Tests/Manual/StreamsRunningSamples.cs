using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Streams;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/streams/running.md.</summary>
internal static class StreamsRunningSamples
{
    public static async Task StartAsync(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
        builder
            .AddKafka("kafka")
            .AddStreams("words", app =>
                app.Stream<string, string>("lines")
                    .SelectMany(line => line.Split(' '))
                    .GroupBy(word => word, name: "by-word")
                    .Count("counts")
                    .ToStream()
                    .Select((word, count) => $"{word}: {count}")
                    .To("word-counts")
            );
        await builder.Build().RunAsync();
    }

    public static void MapQuery(WebApplication app)
    {
        app.MapGet("/counts/{word}", async (string word, StreamsInstance words) =>
        {
            try
            {
                return Results.Ok(await words.Query<string, long>("counts").GetValueOrDefaultAsync(word));
            }
            catch (StateUnavailableException e)
            {
                return e.Location is { IsLocal: false, Endpoint: { } owner }
                    ? Results.Redirect($"{owner}/counts/{Uri.EscapeDataString(word)}")
                    : Results.StatusCode(503);
            }
        });
    }

    public static async Task ResetAsync(HostApplicationBuilder builder, string[] args)
    {
        using IHost host = builder.Build();
        if (args is ["reset"])
            await StreamsInstance.ResetAsync(
                host.Services.GetRequiredService<KafkaClient>(),
                host.Services.GetRequiredService<StreamsInstance>().Topology
            );
        else
            await host.RunAsync();
    }
}

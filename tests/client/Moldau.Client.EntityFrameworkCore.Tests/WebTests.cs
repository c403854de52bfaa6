using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication.BearerToken;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class WebTests(Databases databases) : ShopTest(databases)
{
    /// <summary>The argument with which <see cref="WebApplicationFactory{T}"/> makes this program a web application.</summary>
    internal const string Argument = "--program=web";

    [Fact]
    public async Task WebApplicationFactory_replaces_the_database_and_only_operators_reach_the_endpoints()
    {
        await using var memory = new SqliteConnection("Data Source=web;Mode=Memory;Cache=Shared");
        await memory.OpenAsync(Cancellation);
        await using var root = new WebApplicationFactory<WebTests>();
        WebApplicationFactory<WebTests> factory = root.WithWebHostBuilder(web =>
            web.UseSetting("program", "web")
                .UseSetting("ConnectionStrings:kafka", Kafka.BootstrapServers)
                .UseContentRoot(AppContext.BaseDirectory)
                .ConfigureServices(services =>
                {
                    services.Remove(services.Single(static each => each.ServiceType == typeof(IDbContextOptionsConfiguration<ShopDb>)));
                    services.AddDbContext<ShopDb>(db => db.UseSqlite(memory.ConnectionString));
                })
        );
        using HttpClient http = factory.CreateClient();
        await ExpectAsync(http, HttpStatusCode.OK, "POST /add/orders");
        await factory.Services.GetRequiredService<OutboxAdmin>().WaitUntilDrainedAsync(TimeSpan.FromMinutes(2), Cancellation);
        Assert.Equal(["tea"], await ValuesAsync());
        await Kafka.WaitUntilIdleAsync("billing");
        await OperateAsync(http);
    }

    internal static async Task<int> RunApplicationAsync(string[] arguments)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(arguments);
        builder.Logging.ClearProviders();
        builder.Services.AddDbContext<ShopDb>(static db => db.UseNpgsql());
        builder.Services.AddAuthentication().AddBearerToken();
        Microsoft.AspNetCore.DataProtection.DataProtectionBuilderExtensions.UseEphemeralDataProtectionProvider(
            builder.Services.AddDataProtection()
        );
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", static policy => policy.RequireRole("operator"));
        builder
            .AddKafka("kafka")
            .AddOutbox<ShopDb>(Quick)
            .AddWorker<string, string, Noting>("orders", "billing", static worker => worker.WithInbox<ShopDb>());
        WebApplication app = builder.Build();
        app.MapOutbox<ShopDb>("/outbox", "operators");
        app.MapInbox<ShopDb>("/inbox", "operators");
        app.MapGet("/token/{role}", static (string role) =>
            Results.SignIn(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, role)], "test")))
        );
        app.MapPost("/add/{topic}", static (string topic, ShopDb db) =>
        {
            db.Database.BeginTransaction();
            Guid id = db.GetOutbox().Add(topic, "a", "tea");
            db.Database.CommitTransaction();
            return id.ToString();
        });
        await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();
        await app.RunAsync();
        return 0;
    }

    private static async Task OperateAsync(HttpClient http)
    {
        string id = await ExpectAsync(http, HttpStatusCode.OK, "POST /add/missing");
        (string Request, HttpStatusCode Status)[] calls =
        [
            ("GET /outbox/status", HttpStatusCode.OK),
            ("GET /outbox/parked?limit=0", HttpStatusCode.BadRequest),
            ("POST /outbox/resume", HttpStatusCode.Conflict),
            ("POST /inbox/replay?group=billing&topic=orders", HttpStatusCode.NoContent),
            ("POST /inbox/replay?group=billing&topic=missing", HttpStatusCode.NotFound),
            ("POST /outbox/parked/retry", HttpStatusCode.OK),
            ($"POST /outbox/parked/{id}/retry", HttpStatusCode.NoContent),
            ($"DELETE /outbox/parked/{id}", HttpStatusCode.NoContent),
        ];
        foreach ((string request, HttpStatusCode status) in calls)
        {
            http.DefaultRequestHeaders.Authorization = null;
            await ExpectAsync(http, HttpStatusCode.Unauthorized, request);
            await SignInAsync("customer");
            await ExpectAsync(http, HttpStatusCode.Forbidden, request);
            await SignInAsync("operator");
            await TestApp.UntilAsync(async () =>
                (await ExpectAsync(http, HttpStatusCode.OK, "GET /outbox/parked")).Contains(id, StringComparison.Ordinal)
            );
            await ExpectAsync(http, status, request);
        }

        await ExpectAsync(http, HttpStatusCode.NotFound, calls[^1].Request);
        http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        await ExpectAsync(http, HttpStatusCode.Forbidden, "POST /outbox/resume");

        async Task SignInAsync(string role) =>
            http.DefaultRequestHeaders.Authorization = new(
                "Bearer",
                (await http.GetFromJsonAsync<AccessTokenResponse>($"/token/{role}", Cancellation))!.AccessToken
            );
    }

    private static async Task<string> ExpectAsync(HttpClient http, HttpStatusCode status, string line)
    {
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1]);
        using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
        string body = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.StatusCode == status, $"{line}: {response.StatusCode} {body}");
        return body;
    }

    private sealed class Noting(ShopDb db) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation) =>
            db.AddRangeAsync(new Note { Text = record.Value });
    }
}

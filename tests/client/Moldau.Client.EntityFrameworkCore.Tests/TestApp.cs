using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Represents a running instance of an application with a <see cref="ShopDb"/>.</summary>
internal sealed class TestApp : IAsyncDisposable, ILoggerProvider, ILogger
{
    private IHost host = null!;

    /// <summary>Gets how long a test waits. On a busy machine, the first tests spend minutes on compiling EF Core and its queries.</summary>
    public static TimeSpan Patience => TimeSpan.FromMinutes(3);

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public IServiceProvider Services => host.Services;

    public OutboxAdmin Admin => Services.GetRequiredService<OutboxAdmin>();

    /// <summary>Gets the ids of the package's log messages.</summary>
    public ConcurrentQueue<int> Events { get; } = [];

    /// <summary>Gets or sets an action that gets the id of each message, in the flow that logs it.</summary>
    public Action<int>? Logged { get; set; }

    public static Task<TestApp> StartAsync(
        TestDatabase database,
        string brokers,
        Action<KafkaBuilder> add,
        params IInterceptor[] interceptors
    ) => StartAsync<ShopDb>(brokers, kafka =>
        {
            add(kafka);
            if (database.Engine == Engine.Sqlite)
                kafka.Services.AddDbContext<ShopDb>(db => db.UseSqlite(database.Connection).AddInterceptors(interceptors));
            else
                kafka.Services.AddPooledDbContextFactory<ShopDb>(db =>
                    db.UseNpgsql(database.Connection, static npgsql => npgsql.EnableRetryOnFailure())
                        .UseSnakeCaseNamingConvention()
                        .AddInterceptors(interceptors)
                );
        });

    /// <summary>Starts an application that registers its context itself.</summary>
    public static async Task<TestApp> StartAsync<TContext>(string brokers, Action<KafkaBuilder> add)
        where TContext : DbContext
    {
        var app = new TestApp();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true })
        );
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:kafka", brokers), new("Kafka:auto.commit.interval.ms", "100")]);
        builder.Logging.AddProvider(app).SetMinimumLevel(LogLevel.Debug).AddFilter("Microsoft", LogLevel.None);
        add(builder.AddKafka("kafka"));
        app.host = builder.Build();
        await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<TContext>().Database.EnsureCreatedAsync(Cancellation);
        await app.host.StartAsync(Cancellation);
        return app;
    }

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        over.CancelAfter(Patience);
        for (int pauseMs = 20; !await condition(); pauseMs = Math.Min(250, pauseMs + 10))
            await Task.Delay(pauseMs, over.Token);
    }

    public Task UntilLoggedAsync(int id, int times = 1) => UntilAsync(() => Task.FromResult(Events.Count(each => each == id) >= times));

    public async Task<T> InScopeAsync<T>(Func<ShopDb, IServiceProvider, Task<T>> work)
    {
        await using AsyncServiceScope scope = Services.CreateAsyncScope();
        return await work(scope.ServiceProvider.GetRequiredService<ShopDb>(), scope.ServiceProvider);
    }

    /// <summary>Adds records, and saves them.</summary>
    public Task<T> SaveAsync<T>(Func<Outbox, T> add) =>
        InScopeAsync(
            async (db, services) =>
            {
                T result = add(services.GetRequiredService<Outbox>());
                await db.SaveChangesAsync(Cancellation);
                return result;
            }
        );

    /// <summary>Saves records for the topic "orders", each with the first letter of its value as the key.</summary>
    public Task<Guid[]> OrderAsync(params string[] values) =>
        SaveAsync(outbox => values.Select(value => outbox.Add("orders", value[..1], value)).ToArray());

    public Task<List<T>> RowsAsync<T>()
        where T : class => InScopeAsync(static (db, _) => db.Set<T>().AsNoTracking().ToListAsync(Cancellation));

    public async Task<string[]> NotesAsync() =>
        [.. (await RowsAsync<Note>()).OrderBy(static note => note.Id).Select(static note => note.Text)];

    public async Task<OutboxStatus> UntilStatusAsync(Func<OutboxStatus, bool> condition)
    {
        OutboxStatus status = null!;
        await UntilAsync(async () => condition(status = await Admin.GetStatusAsync(Cancellation)));
        return status;
    }

    public Task DrainAsync() => Admin.WaitUntilDrainedAsync(Patience, Cancellation);

    public Task<OutboxStatus> UntilSentAsync() => UntilStatusAsync(static status => status is { Backlog: 0, StopReason: null });

    public async Task<HealthReportEntry> HealthAsync(string name = "kafka-outbox-ShopDb") =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == name, Cancellation)).Entries[name];

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        Events.Enqueue(eventId.Id);
        Logged?.Invoke(eventId.Id);
        if (logLevel >= LogLevel.Warning && TestContext.Current.TestStatus == TestEngineStatus.Running)
            TestContext.Current.TestOutputHelper?.WriteLine($"{eventId.Id}: {formatter(state, exception)} {exception?.Message}");
    }
}

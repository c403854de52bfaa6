using Moldau.Configuration;
using Moldau.Protocol.Batches;

namespace Moldau.Hosting.Services;

/// <summary>
/// Gives a broker the schemas for topics with schema validation. Nothing is loaded or connected until the first batch of such a topic
/// arrives. Thread-safe.
/// </summary>
internal sealed class SchemaValidationService : INodeService, ISchemaSource
{
    private readonly Lock gate = new();
    private readonly ServiceContext context;
    private readonly Func<ServiceContext, ISchemaSource> open;
    private volatile ISchemaSource? source;
    private bool isRunning;

    /// <summary>Initializes the service, and gives it to its node.</summary>
    /// <param name="context">The context.</param>
    /// <param name="open">Begins to follow the schemas. The result is disposed with the service if it is <see cref="IAsyncDisposable"/>.</param>
    public SchemaValidationService(ServiceContext context, Func<ServiceContext, ISchemaSource> open)
    {
        this.context = context;
        this.open = open;
        context.Node.Desk.Schemas = this;
    }

    /// <inheritdoc/>
    public string? Address => null;

    /// <inheritdoc/>
    public ISchemaView? Last => source?.Last;

    /// <inheritdoc/>
    public void Start()
    {
        lock (gate)
            isRunning = true;
    }

    /// <inheritdoc/>
    public async Task<SchemaReading> ReadAsync()
    {
        try
        {
            // Not on the caller's socket thread: opening loads assemblies, and may read certificates.
            if (source is null)
                await context.Node.Scheduler.RunBlocking(Open);
        }
        catch (ConfigException cannotConnect)
        {
            return cannotConnect.Message;
        }

        return source is { } opened ? await opened.ReadAsync() : "the broker is starting or stopping";
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        lock (gate)
            isRunning = false;
        return source is IAsyncDisposable opened ? opened.DisposeAsync() : ValueTask.CompletedTask;
    }

    private void Open()
    {
        lock (gate)
        {
            if (isRunning)
                source ??= open(context);
        }
    }
}

using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.EntityFrameworkCore.Receiving;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Runs work in contexts of the application. Thread-safe.</summary>
internal sealed class Database(IServiceScopeFactory scopes, Type contextType)
{
    public string Name => contextType.Name;

    public Type ContextType => contextType;

    public static bool IsSqlServer(DbContext db) => db.Database.ProviderName == "Microsoft.EntityFrameworkCore.SqlServer";

    public static bool IsPostgres(DbContext db) => db.Database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";

    /// <summary>Returns an entity type of this package.</summary>
    /// <exception cref="InvalidOperationException">The model lacks it.</exception>
    public static IEntityType TableOf<T>(DbContext db, string method) =>
        db.Model.FindEntityType(typeof(T))
        ?? throw new InvalidOperationException(
            $"the model of {db.GetType().Name} has no {typeof(T).Name}: call modelBuilder.{method}() in OnModelCreating, and add a migration"
        );

    /// <summary>
    /// Runs work with the context's execution strategy suspended. The work can then begin transactions, and nothing repeats it with the
    /// changes of a failed attempt or after a commit whose outcome is unknown. Callers retry with a new context.
    /// </summary>
    public static Task<T> OnceAsync<T>(DbContext db, Func<Task<T>> work) => new SingleAttempt(db).ExecuteAsync(work);

    /// <summary>Runs work with the ambient state of another flow, from which the application may choose the database.</summary>
    public static T InFlow<T>(ExecutionContext? flow, Func<T> work)
    {
        if (flow is null)
            return work();
        T result = default!;
        ExecutionContext.Run(flow, _ => result = work(), null);
        return result;
    }

    public DbContext In(IServiceProvider scope) => (DbContext)scope.GetRequiredService(contextType);

    /// <summary>Returns the context that the application's own code gets in a scope.</summary>
    /// <exception cref="InvalidOperationException">The context is transient.</exception>
    public DbContext SharedIn(IServiceProvider scope) =>
        In(scope) is var db && db == In(scope)
            ? db
            : throw new InvalidOperationException(
                $"{Name} is transient, so that an inbox or an injected Outbox would have another context than your code, and changes would not be saved: register it as scoped. GetOutbox() of a context works with any"
            );

    /// <summary>Checks the model and the lifetime of the context, without a connection.</summary>
    /// <exception cref="InvalidOperationException">The model lacks <typeparamref name="T"/>, or the lifetime is wrong.</exception>
    public async Task CheckAsync<T>(string method, bool mayBeTransient)
    {
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        DbContext db = mayBeTransient ? In(scope.ServiceProvider) : SharedIn(scope.ServiceProvider);
        TableOf<T>(db, method);
        if (await RunAsync(other => Task.FromResult(other == db)))
            throw new InvalidOperationException(
                $"{Name} is a singleton, so that all threads would share its transaction: register it as scoped"
            );
    }

    /// <summary>Returns why contexts cannot use the database at the same time; null if they can.</summary>
    public string? FindConnectionProblem() =>
        Run(db =>
            db.Database.IsRelational()
            && db.Database.GetDbConnection() is var connection
            && (ConnectionStrings.IsPrivateMemory(connection) || Run(other => other.Database.GetDbConnection() == connection))
        )
            ? $"the database of {Name} has only one connection, as SQLite in memory has, but relay and inbox need transactions of their own. Pass a connection string with a temporary file, or \"Data Source=NAME;Mode=Memory;Cache=Shared\" while you keep one connection open"
            : null;

    /// <summary>Runs synchronous work in a new context.</summary>
    public T Run<T>(Func<DbContext, T> work) => InScope(scope => work(In(scope)));

    /// <summary>Returns whether a service is the context of its scope.</summary>
    public bool IsAlias(Type service) => InScope(scope => ReferenceEquals(scope.GetService(service), In(scope)));

    private T InScope<T>(Func<IServiceProvider, T> work)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        try
        {
            return work(scope.ServiceProvider);
        }
        finally
        {
            // Dispose would throw for a service that is only IAsyncDisposable.
            _ = scope.DisposeAsync().AsTask();
        }
    }

    /// <summary>Runs work once, in a new context.</summary>
    public async Task<T> RunAsync<T>(Func<DbContext, Task<T>> work)
    {
        // A handler may call the administration, whose contexts are not the handler's.
        HandlerWatch.Current = null;
        await using AsyncServiceScope scope = scopes.CreateAsyncScope();
        DbContext db = In(scope.ServiceProvider);
        return await OnceAsync(db, () => work(db));
    }

    /// <summary>Inserts a row that other instances may insert at the same time.</summary>
    /// <returns>Whether this call has inserted it.</returns>
    public Task<bool> TryInsertAsync(object row, Func<DbContext, Task<bool>> exists, CancellationToken cancellation) =>
        RunAsync(async db =>
        {
            if (await exists(db))
                return false;
            try
            {
                await db.InsertAsync(row, cancellation);
                return true;
            }
            catch (DbUpdateException)
            {
                if (await exists(db))
                    return false;
                throw;
            }
        });

    private sealed class SingleAttempt(DbContext db) : ExecutionStrategy(db, 0, TimeSpan.Zero)
    {
        public override bool RetriesOnFailure => false;

        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}

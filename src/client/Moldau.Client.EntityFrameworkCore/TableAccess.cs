using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Reads and writes the tables of this package, without the behaviour that an application has given to its whole model.</summary>
internal static class TableAccess
{
    /// <summary>SQL Server locks the whole table once a statement holds 5,000 locks on its rows and pages.</summary>
    public const int RowsPerStatement = 2_000;

    public static IQueryable<T> Rows<T>(this DbContext db)
        where T : class => db.Set<T>().IgnoreQueryFilters().AsNoTracking();

    /// <summary>
    /// Inserts a row through a context without other changes. Overrides and interceptors of <c>SaveChanges</c> may need a user or write an
    /// audit trail, so they run only if the application has added columns that they may have to fill.
    /// </summary>
    public static async Task InsertAsync(this DbContext db, object row, CancellationToken cancellation)
    {
        if (db.Add(row).Metadata.GetProperties().Any(static property => property.IsShadowProperty()))
            await db.SaveChangesAsync(cancellation);
        else
            await db.GetService<IDatabase>()
                .SaveChangesAsync(db.GetService<IUpdateAdapterFactory>().Create().GetEntriesToSave(), cancellation);
        db.ChangeTracker.Clear();
    }

    /// <summary>Repeats a statement that takes rows out of a sorted query until none is left, and returns their number.</summary>
    public static async Task<int> InStepsAsync<T>(this IQueryable<T> sorted, Func<IQueryable<T>, Task<int>> statement)
    {
        int total = 0;
        for (int changed = RowsPerStatement; changed == RowsPerStatement; total += changed)
            changed = await statement(sorted.Take(RowsPerStatement));
        return total;
    }

    public static Task<int> DeleteInStepsAsync<T>(this IOrderedQueryable<T> rows, CancellationToken cancellation) =>
        rows.InStepsAsync(step => step.ExecuteDeleteAsync(cancellation));
}

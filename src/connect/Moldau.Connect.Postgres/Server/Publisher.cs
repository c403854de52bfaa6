using Microsoft.Extensions.Logging;
using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Creates and adapts the publication, and sets replica identities.</summary>
/// <remarks>
/// No statement makes the application's updates fail, waits long for a lock, or takes a table from another connector. A table for which a
/// statement cannot run stays as it is, and has the cause in <see cref="Refusals"/>.
/// </remarks>
internal sealed class Publisher(Database database, Settings settings, ILogger logger)
{
    private const string ModeKey = PublicationSettings.ModeKey;

    private readonly PublicationSettings wanted = settings.Publication;
    private readonly Dictionary<long, string> refusals = [];

    /// <summary>Gets why the last round has left a table as it was, by its OID.</summary>
    public IReadOnlyDictionary<long, string> Refusals => refusals;

    private string Name => Database.Identifier(wanted.Name);

    // Truncations are published although they are skipped, so that they can be told from other rewrites of a table.
    private Operations NewOperations => Operations.All & ~(settings.Skipped & Operations.Rows);

    /// <summary>Checks that the publication exists, for a stream that continues.</summary>
    /// <remarks>A new one would not help, because the stream fails at a change that is older than the publication.</remarks>
    /// <exception cref="ConfigException">It does not.</exception>
    public void Require(Survey survey)
    {
        if (survey.Publication is not null)
            return;
        throw new ConfigException(
            "publication.name",
            $"there is no publication {Name}, and a new one would lack the changes since the offset. If the name is wrong, correct it. "
                + $"Otherwise run SELECT pg_drop_replication_slot('{settings.Slot.Name}'); the next start names the remedies for the gap"
        );
    }

    /// <summary>Checks that the server can stream, and that a missing publication can be created. It changes nothing.</summary>
    /// <exception cref="ConfigException">One of the two is not so.</exception>
    public async Task CheckAsync(Survey survey, CancellationToken cancellation)
    {
        string? level = await database.ScalarAsync("SHOW wal_level", cancellation);
        if (level != "logical")
            throw new ConfigException(
                "database.hostname",
                $"the server has wal_level={level}. Run ALTER SYSTEM SET wal_level = logical, and restart it"
            );
        if (survey.Publication is null)
            PlanCreation(survey, IdentityToBe);
    }

    /// <summary>Returns why a table will not be published although the mode is to publish it, or null.</summary>
    public string? Foresee(Survey survey, Table table) => HarmOf(survey, table, IdentityToBe);

    /// <summary>Returns whether the connector publishes tables itself.</summary>
    public bool Publishes(Survey survey) =>
        wanted.Mode == PublicationMode.Filtered || (wanted.Mode == PublicationMode.AllTables && survey.Publication is null);

    /// <summary>Runs the statements that the configuration asks for, and returns a survey of the result.</summary>
    /// <param name="mayCreate">Whether a missing publication is created.</param>
    /// <param name="released">The OIDs of the tables that this connector has captured, and captures no longer.</param>
    public async Task<Survey> ApplyAsync(Survey survey, bool mayCreate, IReadOnlySet<long> released, CancellationToken cancellation)
    {
        refusals.Clear();
        if (await SetIdentitiesAsync(survey, cancellation))
            survey = await Survey.TakeAsync(database, settings, cancellation);
        if (survey.Publication is null && mayCreate)
        {
            await CreateAsync(PlanCreation(survey, static store => store.Identity), cancellation);
            survey = await Survey.TakeAsync(database, settings, cancellation);
        }
        if (wanted.Mode != PublicationMode.Filtered || survey.Publication is not { IsForAll: false } publication)
            return survey;
        bool hasAdded = await AddAsync(survey, publication, cancellation);
        await RemoveAsync(survey, publication, released, cancellation);
        return hasAdded ? await Survey.TakeAsync(database, settings, cancellation) : survey;
    }

    private string PlanCreation(Survey survey, Func<Table, ReplicaIdentity> identityOf)
    {
        if (wanted.Mode == PublicationMode.Disabled)
            throw new ConfigException("publication.name", $"there is no publication {Name}. Create it, or set {ModeKey}=filtered");
        if (wanted.Mode == PublicationMode.Filtered && survey.Matched.Count == 0)
            throw new ConfigException("table.include.list", "no table matches the filters, so there is nothing to publish");
        bool isForAll = wanted.Mode == PublicationMode.AllTables;
        Table[] harmed =
        [
            .. survey.Tables.Where(table => isForAll && !table.IsPartitioned && HarmOf(survey, table, identityOf) is not null),
        ];
        if (harmed.Length > 0)
        {
            throw new ConfigException(
                ModeKey,
                $"publishing {Table.Names(harmed)} would make the application's UPDATE and DELETE fail. "
                    + $"{HarmOf(survey, harmed[0], identityOf)} Or set {ModeKey}=filtered, which leaves out such a table"
            );
        }
        List<string> options = [$"publish = '{Publication.WordsOf(NewOperations)}'"];
        if (wanted.IsViaRoot && survey.MajorVersion >= 13)
            options.Add("publish_via_partition_root = true");
        if (SendsGenerated(survey))
            options.Add("publish_generated_columns = stored");
        return $"CREATE PUBLICATION {Name}{(isForAll ? " FOR ALL TABLES" : "")} WITH ({string.Join(", ", options)})";
    }

    private async Task CreateAsync(string statement, CancellationToken cancellation)
    {
        logger.Altering(statement);
        try
        {
            await database.ExecuteAsync(statement, cancellation);
        }
        catch (PostgresException failure)
            when (failure.SqlState is PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.UniqueViolation)
        {
            // Another connector with this publication has started at the same time.
        }
    }

    // A new publication sends stored generated columns, unless the records are to be Debezium's and no replica identity needs them.
    private bool SendsGenerated(Survey survey)
    {
        if (survey.Publication is { } publication)
            return publication.SendsGenerated;
        return survey.MajorVersion >= 18
            && (
                !settings.Values.HasDebeziumsColumns
                || survey.Tables.Any(table => Harm.GeneratedIn(table, IdentityToBe(table)) != Generated.None)
            );
    }

    private string? HarmOf(Survey survey, Table table, Func<Table, ReplicaIdentity> identityOf)
    {
        Harm harm = new(Name, survey.Publication?.Sent ?? NewOperations, SendsGenerated(survey), survey.MajorVersion);
        return table.Stores.Select(store => harm.To(store, identityOf(store))).FirstOrDefault(static cause => cause is not null);
    }

    // A partition does not inherit the identity of its root, so the rule for a root also sets its partitions. An index has one table.
    private ReplicaIdentity IdentityToBe(Table table)
    {
        IEnumerable<ReplicaIdentity> identities =
            from level in table.Lineage
            where wanted.Identities.Count > 0 && settings.Captures(level.Schema, level.Name)
            from rule in wanted.Identities
            where rule.Table.Matches(level.FullName) && (level == table || rule.Identity.Kind != IdentityKind.Index)
            select rule.Identity;
        return identities.FirstOrDefault(table.Identity);
    }

    private async Task<bool> SetIdentitiesAsync(Survey survey, CancellationToken cancellation)
    {
        bool hasChanged = false;
        foreach (Table table in survey.Tables.Where(table => IdentityToBe(table) != table.Identity))
        {
            string statement = $"ALTER TABLE {table.Quoted} REPLICA IDENTITY {IdentityToBe(table).Sql}";
            if (HarmOf(survey, table, IdentityToBe) is { } harm)
                refusals[table.Oid] = $"{statement} was not run, because the application's UPDATE and DELETE would fail. {harm}";
            else
                hasChanged |= await TryRunAsync(table, statement, cancellation);
        }
        return hasChanged;
    }

    // Tables that are listed already are not named, so that they keep their row filters and column lists.
    private async Task<bool> AddAsync(Survey survey, Publication publication, CancellationToken cancellation)
    {
        bool hasChanged = false;
        foreach (
            Table table in survey.Matched.Where(table => table.IsLogged && !publication.Lists(table) && !publication.CoversWhole(table))
        )
        {
            if (HarmOf(survey, table, static store => store.Identity) is { } harm)
                refusals.TryAdd(table.Oid, $"The table is not published, because the application's UPDATE and DELETE would fail. {harm}");
            else
                hasChanged |= await TryRunAsync(table, $"ALTER PUBLICATION {Name} ADD TABLE ONLY {table.Quoted}", cancellation);
        }
        return hasChanged;
    }

    // PostgreSQL does not record who reads a publication, so any other slot of the database may need the tables.
    private async Task RemoveAsync(Survey survey, Publication publication, IReadOnlySet<long> released, CancellationToken cancellation)
    {
        Table[] removed = [.. survey.Tables.Where(table => released.Contains(table.Oid) && publication.Lists(table))];
        HashSet<Table> needed = [.. survey.Matched.SelectMany(static table => table.Lineage.Concat(table.Descendants))];
        string others =
            $"SELECT 1 FROM pg_replication_slots WHERE database = current_database() AND slot_name <> {Database.Literal(settings.Slot.Name)}";
        if (removed.All(needed.Contains) || (await database.QueryAsync(others, cancellation)).Count > 0)
            return;
        foreach (Table table in removed.Except(needed))
            await TryRunAsync(table, $"ALTER PUBLICATION {Name} DROP TABLE ONLY {table.Quoted}", cancellation);
    }

    private async Task<bool> TryRunAsync(Table table, string statement, CancellationToken cancellation)
    {
        try
        {
            await database.QueryBrieflyAsync(statement, cancellation);
            logger.Altering(statement);
            return true;
        }
        catch (PostgresException failure)
            when (failure.SqlState is PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.UniqueViolation)
        {
            // Another connector has just added the table.
            return true;
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure))
        {
            refusals[table.Oid] = $"{statement} has failed, and is tried again each minute. {Database.TextOf(failure)}.";
            return false;
        }
    }
}

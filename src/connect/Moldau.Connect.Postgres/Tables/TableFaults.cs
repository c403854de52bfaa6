namespace Moldau.Connect.Postgres;

/// <summary>Finds in one survey what keeps tables from being complete. Each cause is one or more sentences, with the remedy.</summary>
internal sealed class TableFaults
{
    private readonly Settings settings;
    private readonly Survey survey;
    private readonly Dictionary<string, Table> topicOwners = [];

    /// <param name="hasTopic">Whether the changes of a table already go to its topic, which it then keeps against a newcomer.</param>
    public TableFaults(Settings settings, Survey survey, Func<Table, bool> hasTopic)
    {
        this.settings = settings;
        this.survey = survey;
        foreach (Table table in survey.Captured.OrderByDescending(hasTopic).ThenBy(static table => table.Oid))
            topicOwners.TryAdd(TopicOf(table), table);
    }

    private string PublicationName => Database.Identifier(settings.Publication.Name);

    /// <summary>Returns why the connector sends no record of a table at all, or null.</summary>
    public ConfigProblem? WhyBlocked(Table table)
    {
        Table owner = topicOwners[TopicOf(table)];
        if (owner != table)
        {
            return new(
                "table.include.list",
                $"It would share the topic {TopicOf(table)} with {owner}, because topics have only ASCII letters, digits, dots, hyphens and "
                    + "underscores. Rename one of the two, or exclude one and capture it with a connector that has another topic.prefix."
            );
        }
        IEnumerable<string> columns = survey.ColumnsOf(table).Select(static column => column.Name);
        foreach (string column in settings.KeyOf(table.FullName, columns, table.Key))
        {
            if (settings.Rules.MaskPatterns.FirstOrDefault(mask => mask.MatchesColumn(table.Aliases, column)) is { } mask)
                return new(
                    mask.Key,
                    $"The masked column {column} is in the key of the records, where it would be sent as it is. "
                        + "Choose another key with message.key.columns, or do not mask the column."
                );
        }
        return null;
    }

    /// <summary>Returns why changes of a table do not reach its topic, or null.</summary>
    public string? WhyInterrupted(Table table)
    {
        if (WhyBlocked(table) is { } block)
            return block.Message;
        if (!settings.IsStreaming)
            return null;
        if (survey.Publication is not { } publication)
            return $"There is no publication {PublicationName}.";
        return table.Stores.Select(store => WhyUnsent(table, store, publication)).FirstOrDefault(static cause => cause is not null);
    }

    /// <summary>Returns what is wrong with a table although its changes reach its topic, or null.</summary>
    public string? WhyFlawed(Table table)
    {
        if (!settings.IsStreaming || survey.Publication is not { } publication)
            return null;
        if (table.Stores.Select(WhyHarmed).FirstOrDefault(static cause => cause is not null) is { } harm)
            return harm;
        Operations lacking = Operations.All & ~(publication.Sent | settings.Skipped);
        if (lacking != Operations.None)
        {
            return $"The publication sends no {Publication.WordsOf(lacking)}. Run ALTER PUBLICATION {PublicationName} SET (publish = "
                + $"'{Publication.WordsOf(publication.Sent | lacking)}'), or name what you do not need in skipped.operations.";
        }
        Table? partial = table.Stores.FirstOrDefault(static store => store.Identity.Kind != IdentityKind.Full);
        if (table.Identity.Kind != IdentityKind.Full || partial is null)
            return null;
        return $"The table has REPLICA IDENTITY FULL, but its partitions do not inherit that, so updates lack old rows and unchanged TOAST "
            + $"values. Run ALTER TABLE {partial.Quoted} REPLICA IDENTITY FULL, and so for each partition, or set "
            + $"replica.identity.autoset.values={table}:FULL.";
    }

    /// <summary>Returns why PostgreSQL refuses the application's updates of a table because of the publication, or null.</summary>
    public string? WhyHarmed(Table store)
    {
        if (!settings.IsStreaming || store.IsPartitioned || survey.Publication is not { } publication || !publication.Covers(store))
            return null;
        Harm harm = new(PublicationName, publication.Sent, publication.SendsGenerated, survey.MajorVersion);
        return harm.To(store, store.Identity) is { } cause
            ? $"The application's UPDATE and DELETE fail, because the table is in the publication {PublicationName}. {cause}"
            : null;
    }

    /// <summary>Returns why the connector's role cannot read all rows of a table, or null.</summary>
    public string? WhyUnreadable(Table table)
    {
        string role = Database.Identifier(settings.Connection.User);
        if (table.HasRowSecurity)
            return $"Row-level security applies to the role {role}, so a snapshot would miss rows. Run ALTER ROLE {role} BYPASSRLS.";
        return table.MaySelect ? null : $"The role {role} may not read the table. Run GRANT SELECT ON {table.Quoted} TO {role}.";
    }

    /// <summary>Returns why the rows of a table are read only on request, or null if the connector reads them by itself.</summary>
    public string? WhyNotReadUnasked(Table table)
    {
        if (!settings.IsStreaming)
            return "With snapshot.mode=initial_only, only a new snapshot reads them.";
        if (!settings.Snapshot.Includes(table.FullName))
            return "snapshot.mode or snapshot.include.collection.list leaves the table out.";
        if (survey.ColumnsOf(table).Any(column => settings.Snapshot.OutboxColumns.Contains(column.Name)))
            return "It is an outbox, so reading it could repeat events.";
        return table.Key.Count == 0 ? "It has no key, so reading it could repeat rows." : null;
    }

    private string TopicOf(Table table) => settings.Topic(settings.Prefix, table.Schema, table.Name);

    private string? WhyUnsent(Table table, Table store, Publication publication)
    {
        if (!store.IsLogged)
            return $"{store} is unlogged, so its changes are not in the WAL. Run ALTER TABLE {store.Quoted} SET LOGGED.";
        if (!publication.Covers(store))
            return $"{store} is not published. Run ALTER PUBLICATION {PublicationName} ADD TABLE {table.Quoted}.";
        Table sender = publication.SentAs(store);
        return sender.Lineage.Contains(table)
            ? null
            : $"The publication sends its changes as those of {sender}, because of publish_via_partition_root. Capture that table instead.";
    }
}

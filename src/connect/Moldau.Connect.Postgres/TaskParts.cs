namespace Moldau.Connect.Postgres;

/// <summary>Holds the parts of one task that outlive its snapshot and its connections to the slot. Only the task's polls use them.</summary>
internal sealed class TaskParts
{
    private TaskParts(Settings settings, ISourceTaskContext context, Database database, TableWatch watch, LayoutRules rules)
    {
        Settings = settings;
        Context = context;
        Database = database;
        Watch = watch;
        Rules = rules;
        Batch = new(settings, context);
        Catalog = new(database, rules);
        Router = new(settings, Catalog, rules, watch);
        Report = new(settings, context, watch, Notes);
        Signals = new(watch, context.Logger);
        Chunks = new(this);
        Reselection = new(this);
    }

    public Settings Settings { get; }

    public ISourceTaskContext Context { get; }

    /// <summary>Gets the connection for short queries.</summary>
    public Database Database { get; }

    public TableWatch Watch { get; }

    public LayoutRules Rules { get; }

    public RecordBatch Batch { get; }

    public Catalog Catalog { get; }

    public RelationRouter Router { get; }

    public ReadLedger Notes { get; } = new();

    public TableReport Report { get; }

    public Signals Signals { get; }

    public IncrementalSnapshot Chunks { get; }

    public Reselection Reselection { get; }

    public StreamedCommits Commits { get; } = new();

    /// <param name="stored">The stored position, or null.</param>
    public static async Task<TaskParts> CreateAsync(
        Settings settings,
        ISourceTaskContext context,
        Database database,
        Position? stored,
        CancellationToken cancellation
    )
    {
        TableWatch watch = new(database, settings, context, stored);
        LayoutRules rules = await LayoutRules.ReadAsync(database, settings, context.Logger, watch.NoteDamage, cancellation);
        return new(settings, context, database, watch, rules);
    }

    /// <summary>Returns the layout for the rows that a snapshot reads from a table.</summary>
    public TableLayout LayoutOf(Table table, Selection selection)
    {
        Target target = Target.Of(table);
        return new(Rules, target, selection.Columns, selection.Key, Watch.Guards.Check(target, selection.Present, selection.Columns));
    }
}

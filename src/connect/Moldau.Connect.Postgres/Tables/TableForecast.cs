namespace Moldau.Connect.Postgres;

/// <summary>Tells the validation which tables a task with a configuration would find incomplete. It changes nothing.</summary>
internal sealed class TableForecast
{
    private readonly Settings settings;
    private readonly Survey survey;
    private readonly Publisher publisher;
    private readonly TableStates states;
    private readonly TableFaults faults;

    public TableForecast(Settings settings, Survey survey, Publisher publisher, IConnectorContext context)
    {
        this.settings = settings;
        this.survey = survey;
        this.publisher = publisher;
        CaptureState? recorded = RecordedBy(context, settings);
        states = new(settings, context.Time, recorded ?? CaptureState.Empty);
        faults = new(settings, survey, states.IsStreaming);
        if (recorded is not null)
            new TableComparison(settings, states, survey, faults, isTakeover: false).Run();
    }

    /// <summary>Returns a warning for each such table. These are no errors, so that one table cannot keep a connector from getting a new password.</summary>
    public IEnumerable<ConfigProblem> FindIncomplete() =>
        from table in survey.Captured
        let cause = FaultOf(table) ?? GapOf(table)
        where cause is not null
        select new ConfigProblem("table.include.list", $"{table} will be incomplete. {cause}", IsWarning: true);

    private static CaptureState? RecordedBy(IConnectorContext context, Settings settings)
    {
        try
        {
            return context.PeekOffset(settings.Partition) is { } offset ? Position.Parse(offset)?.Tables?.State : null;
        }
        catch (ConnectException)
        {
            // No configuration mends a damaged offset. The task names it.
            return null;
        }
    }

    private string? FaultOf(Table table)
    {
        bool isToBePublished =
            settings.IsStreaming && table.IsLogged && publisher.Publishes(survey) && survey.Publication?.Covers(table) != true;
        string? cause = isToBePublished ? publisher.Foresee(survey, table) : faults.WhyInterrupted(table) ?? faults.WhyFlawed(table);
        return cause ?? (settings.Snapshot.Includes(table.FullName) ? faults.WhyUnreadable(table) : null);
    }

    private string? GapOf(Table table)
    {
        TableRecord? record = states.Find(table.FullName);
        if (record?.Unread is { } unread && faults.WhyNotReadUnasked(table) is { } why)
            return $"{unread} {why}";
        return record?.Damage ?? record?.Stale;
    }
}

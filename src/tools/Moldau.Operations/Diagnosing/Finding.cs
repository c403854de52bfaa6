namespace Moldau.Operations.Diagnosing;

/// <summary>Defines how urgent a finding is, from least to most.</summary>
internal enum Severity
{
    /// <summary>Everything works, but something wastes resources, or may become a problem.</summary>
    Notice,

    /// <summary>Something is slow, stuck or refused, or will be if nobody acts.</summary>
    Warning,

    /// <summary>Records cannot be written or read, or are being lost.</summary>
    Critical,
}

/// <summary>Defines what a finding is about.</summary>
internal enum SubjectKind
{
    Cluster,
    Broker,
    Topic,
    Group,
    Transaction,
    Client,
    Table,
    Mirror,
    Connector,
}

/// <summary>Represents what a finding is about.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">The node id, topic, group id, transactional id, client id, table, mirror or connector; empty for the cluster.</param>
internal readonly record struct Subject(SubjectKind Kind, string Name)
{
    public static Subject Cluster => new(SubjectKind.Cluster, "");

    public static Subject Broker(int id) => new(SubjectKind.Broker, $"{id}");

    public static Subject Topic(string name) => new(SubjectKind.Topic, name);

    public static Subject Group(string id) => new(SubjectKind.Group, id);

    public static Subject Transaction(string id) => new(SubjectKind.Transaction, id);

    public static Subject Client(string id) => new(SubjectKind.Client, id);

    public static Subject Table(string name) => new(SubjectKind.Table, name);

    public static Subject Connector(string name) => new(SubjectKind.Connector, name);

    public static Subject Mirror(string name) => new(SubjectKind.Mirror, name);
}

/// <summary>Represents a step that helps.</summary>
/// <param name="Text">What to do, or what the command does, as a sentence.</param>
/// <param name="Command">The command that does it; null if the step is taken elsewhere, such as in an application.</param>
internal sealed record Remedy(string Text, ShellCommand? Command = null);

/// <summary>Represents something that is wrong with a cluster or its clients.</summary>
/// <param name="Rule">The id of the rule, such as <c>group-stuck</c>. Scripts depend on it: do not change it.</param>
/// <param name="Severity">How urgent it is.</param>
/// <param name="Subject">What it is about.</param>
/// <param name="Text">One or two sentences with the cause and the culprit. They contain names that clients chose.</param>
/// <param name="Remedies">The steps that help, the best first.</param>
internal sealed record Finding(string Rule, Severity Severity, Subject Subject, string Text, IReadOnlyList<Remedy> Remedies);

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Limits the tasks of members that keep what they had, so that all members can get the same number, or one less.</summary>
internal sealed class TaskQuota(int tasks, int members)
{
    private int tasks = tasks;
    private int members = members;

    /// <summary>Gets the limit. It falls when as many members have reached it as there are remaining tasks.</summary>
    public int PerMember { get; private set; } = Share(tasks, members);

    /// <summary>Counts a member that has got another task.</summary>
    public void Count(int tasksOfMember)
    {
        if (tasksOfMember != PerMember)
            return;
        members--;
        tasks -= tasksOfMember;
        PerMember = Share(tasks, members);
    }

    private static int Share(int tasks, int members) => members == 0 ? 0 : (tasks + members - 1) / members;
}

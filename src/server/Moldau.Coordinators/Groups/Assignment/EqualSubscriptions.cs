namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>Completes a draft whose members all subscribe to the same topics, so that their loads differ by at most one.</summary>
internal static class EqualSubscriptions
{
    public static void Distribute(AssignmentDraft draft)
    {
        if (draft.Loads.Count == 0)
            return;
        int[] quotas = Quotas(draft);
        List<(DraftTopic Topic, int Partition)> free = [];
        List<(DraftTopic Topic, int Partition)> surplus = [];
        int[] kept = new int[quotas.Length];
        foreach (DraftTopic topic in draft.Topics)
        {
            for (int partition = 0; partition < topic.Owners.Length; partition++)
            {
                int owner = topic.Owners[partition];
                if (owner == DraftTopic.NoOwner)
                    free.Add((topic, partition));
                else if (++kept[owner] > quotas[owner])
                    surplus.Add((topic, partition));
            }
        }

        int member = 0;
        foreach ((DraftTopic topic, int partition) in free.Concat(surplus))
        {
            while (draft.Loads[member] >= quotas[member])
                member++;
            draft.Move(topic, partition, member);
        }
    }

    /// <summary>
    /// Returns how many partitions each member gets. If there is a remainder, members that have one more keep it; otherwise the last ones
    /// get one more.
    /// </summary>
    private static int[] Quotas(AssignmentDraft draft)
    {
        int members = draft.Loads.Count;
        (int share, int remainder) = Math.DivRem(draft.Topics.Sum(topic => topic.Owners.Length), members);
        int[] quotas = new int[members];
        for (int member = 0; member < members; member++)
        {
            bool isLarger = remainder > 0 && (draft.Loads[member] > share || members - member <= remainder);
            quotas[member] = isLarger ? share + 1 : share;
            remainder -= isLarger ? 1 : 0;
        }

        return quotas;
    }
}

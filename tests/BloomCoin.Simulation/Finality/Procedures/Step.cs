namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>What an operator does, or what happens. A step that speaks of "the node" can be taken at any <see cref="Role"/>.</summary>
internal enum Step
{
    /// <summary>The node crashes, and stays down.</summary>
    Crash,

    /// <summary>The node starts, a sealer with its key.</summary>
    Restart,

    /// <summary>The holder starts without the key.</summary>
    DropKey,

    /// <summary>The holder is lost, and the spare starts with the key on whatever its database has.</summary>
    Switch,

    /// <summary>The holder starts without the key, as a standby, and the spare starts with the key.</summary>
    HandOver,

    /// <summary>As <see cref="Switch"/>, but in a cluster: the key reaches the miner's silo before the chain's silo.</summary>
    RollOut,

    /// <summary>The spare starts without the key, as a standby.</summary>
    StartSpare,

    /// <summary>All machines are backed up. Each has a backup from the beginning.</summary>
    BackUp,

    /// <summary>The node starts on its own backup.</summary>
    RestoreOwn,

    /// <summary>The holder starts on the backup of the spare.</summary>
    RestoreOther,

    /// <summary>The spare starts as a standby on the backup of the holder.</summary>
    FillSpare,

    /// <summary>The node starts on an empty database.</summary>
    LoseDisk,

    /// <summary>The holder and just enough sealers for a quorum are cut off from all other nodes.</summary>
    CutQuorum,

    /// <summary>The spare is cut off, together with the sealers that a quorum does not need.</summary>
    CutSpare,

    /// <summary>All links work again.</summary>
    Heal,

    /// <summary>All nodes stop dialling the spare if it is lost.</summary>
    RemoveAddress,

    /// <summary>A further node starts, and the sealers and the spare get it as a seed.</summary>
    AddSeed,

    /// <summary>The kiosk starts on a plain copy of the shop's database.</summary>
    CopyShop,

    /// <summary>The node starts at another IP address.</summary>
    NewAddress,

    /// <summary>The node, which is no sealer, starts with a new key. A private network admits that key instead of the former one.</summary>
    NewMemberKey,

    /// <summary>An amendment replaces the holder's key.</summary>
    ReplaceKey,

    /// <summary>The operators start the votes anew, with the highest final block as <c>parent</c>.</summary>
    Repair,

    /// <summary>All machines fail one by one under payments. The node, a sealer, is restored, and they return in another order.</summary>
    Blackout,
}

/// <summary>The machines.</summary>
internal enum Role
{
    /// <summary>The machine that was last given the first sealer's key.</summary>
    Holder,

    /// <summary>The other machine for that key: at first the standby.</summary>
    Spare,

    Shop,

    /// <summary>A second shop.</summary>
    Kiosk,

    /// <summary>A node that joins later.</summary>
    Seed,

    /// <summary>The second sealer.</summary>
    Second,

    Third,

    Fourth,
}

/// <summary>A step at one node, written as in <c>Crash@Shop</c>.</summary>
internal sealed record Order(Step Step, Role Node = Role.Holder)
{
    public bool IsPossible => Step switch
    {
        Step.Crash or Step.Restart or Step.RestoreOwn or Step.LoseDisk or Step.NewAddress => true,
        Step.NewMemberKey => Node is > Role.Holder and < Role.Second,
        Step.Blackout => Node is Role.Holder or >= Role.Second,
        _ => Node == Role.Holder,
    };

    public override string ToString() => Node == Role.Holder ? $"{Step}" : $"{Step}@{Node}";
}

// The lists that several messages carry, under one name each.
global using AddressList = BloomCoin.Peering.Protocol.ItemList<
    BloomCoin.Peering.Protocol.AddressEntry, BloomCoin.Peering.Protocol.AddressEntry>;
global using CoherenceList = BloomCoin.Peering.Protocol.ItemList<
    BloomCoin.Peering.Protocol.CoherencePair, BloomCoin.Peering.Protocol.CoherencePair>;
global using HashList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HashLayout>;
global using HeaderList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HeaderLayout>;
global using HeightList = BloomCoin.Peering.Protocol.ItemList<uint, BloomCoin.Peering.Protocol.HeightLayout>;

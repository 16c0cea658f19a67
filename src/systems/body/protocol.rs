//! The physiological model: blood transports substances, organs consume, produce and clear them, and feedback signals
//! keep their levels in range.
//!
//! The constants are textbook values for a 70 kg person at rest (Guyton and Hall, Textbook of Medical Physiology, 13th
//! edition, 2016): a cardiac output of 5 l/min, 250 ml/min of oxygen consumed and 200 ml/min of carbon dioxide produced
//! (chapters 20 and 41), organ blood flows (table 17-1), and 4.2 l/min of alveolar ventilation (chapter 38). Oxygen
//! binding follows Severinghaus (Journal of Applied Physiology 46(3), 1979). Each organ is a well-mixed compartment, as
//! in pharmacokinetic models: its outflow has the same concentration as its content.
//!
//! All amounts are integers, so rounding never creates or destroys anything. Blood is measured in µl, gases in µl at
//! standard temperature and pressure, dry (STPD), and other substances in µg.

use crate::model::{Family, MessageRole, WireMessage};

/// The oxygen capacity of saturated blood, in ml/l.
pub const OXYGEN_CAPACITY: f64 = 200.0;
/// The pressure of inhaled air without its water vapor, in mmHg.
pub const DRY_AIR_PRESSURE: f64 = 713.0;
pub const AIR_OXYGEN_FRACTION: f64 = 0.2093;
/// Converts a volume of warm, humid gas in the lungs (BTPS) to STPD.
pub const BTPS_TO_STPD: f64 = 0.826;
/// The set point of the carbon dioxide pressure, in mmHg.
pub const PCO2_SET_POINT: f64 = 40.0;
/// The carbon dioxide content of blood at the set point, in ml/l.
const CO2_CONTENT_AT_SET_POINT: f64 = 480.0;
/// The increase in that content per mmHg, in ml/l.
const CO2_CONTENT_SLOPE: f64 = 8.0;

/// A substance that the blood transports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Substance {
    Oxygen,
    /// Carbon dioxide.
    Carbon,
    /// Glucose.
    Sugar,
    Urea,
}

pub const SUBSTANCES: [Substance; 4] = [Substance::Oxygen, Substance::Carbon, Substance::Sugar, Substance::Urea];

impl Substance {
    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Substance::Oxygen => "oxygen",
            Substance::Carbon => "carbon dioxide",
            Substance::Sugar => "sugar",
            Substance::Urea => "urea",
        }
    }
}

/// An amount of each substance: µl for gases and µg otherwise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Content([u64; 4]);

impl Content {
    /// Returns the content of a blood volume at the given concentrations (ml/l for gases, mg/l otherwise).
    pub fn from_concentrations(microliters: u64, concentrations: [f64; 4]) -> Content {
        Content(concentrations.map(|concentration| (concentration * microliters as f64 / 1e3) as u64))
    }
    pub fn get(&self, substance: Substance) -> u64 {
        self.0[substance as usize]
    }
    /// Returns a substance's concentration in the given volume, in ml/l or mg/l.
    pub fn concentration(&self, substance: Substance, microliters: u64) -> f64 {
        self.get(substance) as f64 * 1e3 / microliters.max(1) as f64
    }
    pub fn add(&mut self, substance: Substance, amount: u64) {
        self.0[substance as usize] += amount;
    }
    /// Removes up to `amount` of a substance and returns the amount removed.
    pub fn take(&mut self, substance: Substance, amount: u64) -> u64 {
        let taken = amount.min(self.get(substance));
        self.0[substance as usize] -= taken;
        taken
    }
    pub fn add_all(&mut self, other: &Content) {
        for (amount, added) in self.0.iter_mut().zip(other.0) {
            *amount += added;
        }
    }
    /// Removes and returns the fraction `microliters / volume` of every substance.
    pub fn take_fraction(&mut self, microliters: u64, volume: u64) -> Content {
        self.take_fractions(microliters, [volume; 4])
    }
    fn take_fractions(&mut self, microliters: u64, volumes: [u64; 4]) -> Content {
        let mut removed = Content::default();
        for ((amount, taken), volume) in self.0.iter_mut().zip(&mut removed.0).zip(volumes) {
            // Round down. The remainder stays, so nothing is lost.
            *taken = (u128::from(*amount) * u128::from(microliters.min(volume)) / u128::from(volume.max(1))) as u64;
            *amount -= *taken;
        }
        removed
    }
}

/// A well-mixed compartment. Oxygen and urea stay within its blood, while carbon dioxide and sugar also spread into the
/// surrounding water.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Tissue {
    /// The volume of distribution of each substance, in µl.
    volumes: [u64; 4],
    pub content: Content,
}

/// The initial concentrations in a tissue, in ml/l or mg/l.
const INITIAL_CONCENTRATIONS: [f64; 4] = [150.0, 515.0, 900.0, 240.0];

impl Tissue {
    /// Creates a tissue with the given blood volume and volumes of distribution for carbon dioxide and sugar.
    pub fn new(blood_ml: u32, carbon_ml: u32, sugar_ml: u32) -> Tissue {
        let volumes = [blood_ml, carbon_ml, sugar_ml, blood_ml].map(|volume| u64::from(volume) * 1_000);
        let mut content = Content::default();
        for (substance, concentration) in SUBSTANCES.into_iter().zip(INITIAL_CONCENTRATIONS) {
            content.add(substance, (concentration * volumes[substance as usize] as f64 / 1e3) as u64);
        }
        Tissue { volumes, content }
    }
    /// Mixes in a volume of blood and returns the content of an equal outflow.
    pub fn perfuse(&mut self, microliters: u64, content: &Content) -> Content {
        self.content.add_all(content);
        self.content.take_fractions(microliters, self.volumes.map(|volume| volume + microliters))
    }
    /// Returns a substance's concentration, in ml/l or mg/l.
    pub fn concentration(&self, substance: Substance) -> f64 {
        self.content.concentration(substance, self.volumes[substance as usize])
    }
}

/// Returns the oxygen content of blood in ml/l at a partial pressure in mmHg.
pub fn oxygen_at(pressure: f64) -> f64 {
    let pressure = pressure.max(0.1);
    let saturation = 1.0 / (1.0 + 23_400.0 / (pressure * pressure * pressure + 150.0 * pressure));
    OXYGEN_CAPACITY * saturation + 0.03 * pressure
}

/// Returns the carbon dioxide content of blood in ml/l at a partial pressure in mmHg.
pub fn carbon_at(pressure: f64) -> f64 {
    CO2_CONTENT_AT_SET_POINT + CO2_CONTENT_SLOPE * (pressure - PCO2_SET_POINT)
}

/// Returns the partial pressure in mmHg for a carbon dioxide content in ml/l.
pub fn carbon_pressure(concentration: f64) -> f64 {
    PCO2_SET_POINT + (concentration - CO2_CONTENT_AT_SET_POINT) / CO2_CONTENT_SLOPE
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AlveolarGas {
    /// The volume in µl (STPD).
    volume: u64,
    /// The oxygen and carbon dioxide in the gas.
    pub content: Content,
}

impl AlveolarGas {
    /// Creates a volume of gas with the composition at rest.
    pub fn new(milliliters: u32) -> AlveolarGas {
        let volume = (f64::from(milliliters) * 1e3 * BTPS_TO_STPD) as u64;
        let mut content = Content::default();
        content.add(Substance::Oxygen, (volume as f64 * 104.0 / DRY_AIR_PRESSURE) as u64);
        content.add(Substance::Carbon, (volume as f64 * 40.0 / DRY_AIR_PRESSURE) as u64);
        AlveolarGas { volume, content }
    }
    /// Returns the partial pressure of a gas, in mmHg.
    pub fn pressure(&self, substance: Substance) -> f64 {
        DRY_AIR_PRESSURE * self.content.get(substance) as f64 / self.volume.max(1) as f64
    }
    /// Takes a breath of the given alveolar volume. Returns the inhaled and the exhaled content.
    pub fn breathe(&mut self, milliliters: f64) -> (Content, Content) {
        // Exhaled gas has the alveolar composition, and fresh air replaces it.
        let air = ((milliliters * 1e3 * BTPS_TO_STPD) as u64).min(self.volume);
        let exhaled = self.content.take_fraction(air, self.volume);
        let mut inhaled = Content::default();
        inhaled.add(Substance::Oxygen, (air as f64 * AIR_OXYGEN_FRACTION) as u64);
        self.content.add_all(&inhaled);
        (inhaled, exhaled)
    }
    /// Brings a volume of blood into equilibrium with the gas.
    pub fn exchange(&mut self, microliters: u64, blood: &mut Content) {
        for (substance, concentration) in [
            (Substance::Oxygen, oxygen_at(self.pressure(Substance::Oxygen))),
            (Substance::Carbon, carbon_at(self.pressure(Substance::Carbon))),
        ] {
            let (current, equilibrium) =
                (blood.get(substance), (concentration * microliters as f64 / 1e3).max(0.0) as u64);
            if equilibrium > current {
                blood.add(substance, self.content.take(substance, equilibrium - current));
            } else {
                self.content.add(substance, blood.take(substance, current - equilibrium));
            }
        }
    }
}

/// A message between organs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A volume of blood and its content.
    Blood { microlitres: u64, content: Content },
    /// An organ requests blood flow from the heart.
    Need {
        /// In ml/min.
        flow: u32,
    },
    /// The muscles report their workload to the brain.
    Effort {
        /// Their oxygen consumption, in ml/min.
        oxygen: u32,
    },
    /// The brain sets the lungs' ventilation.
    Breathe {
        /// The alveolar ventilation, in ml/min.
        air: u32,
    },
    /// The pancreas signals the liver and the muscles.
    Hormone {
        /// The sugar to store (positive, insulin) or release (negative, glucagon), in mg/min.
        store: i32,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Blood { .. } => "Blood",
            Message::Need { .. } => "Need",
            Message::Effort { .. } => "Effort",
            Message::Breathe { .. } => "Breathe",
            Message::Hormone { store } if *store >= 0 => "Insulin",
            Message::Hormone { .. } => "Glucagon",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Blood { .. } if self.form() == MessageRole::Accept => tr!("oxygen-rich blood"),
            Message::Blood { .. } => tr!("oxygen-poor blood"),
            Message::Need { flow } => tr!("need {flow} ml/min"),
            Message::Effort { .. } => tr!("muscle effort"),
            Message::Breathe { .. } => tr!("breathe"),
            Message::Hormone { store } if *store >= 0 => tr!("insulin"),
            Message::Hormone { .. } => tr!("glucagon"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Blood { microlitres: microliters, content } => {
                let oxygen = content.concentration(Substance::Oxygen, *microliters);
                if oxygen > 0.85 * OXYGEN_CAPACITY { MessageRole::Accept } else { MessageRole::Refuse }
            }
            Message::Breathe { .. } | Message::Hormone { .. } => MessageRole::Request,
            _ => MessageRole::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Blood { microlitres: microliters, content } => {
                let concentration = |substance| (content.concentration(substance, *microliters) as i64).to_string();
                vec![
                    ("ml", (microliters / 1_000).to_string()),
                    ("oxygen ml/l", concentration(Substance::Oxygen)),
                    ("carbon dioxide ml/l", concentration(Substance::Carbon)),
                    ("sugar mg/l", concentration(Substance::Sugar)),
                    ("urea mg/l", concentration(Substance::Urea)),
                ]
            }
            Message::Need { flow } => vec![("ml/min", flow.to_string())],
            Message::Effort { oxygen } => vec![("oxygen ml/min", oxygen.to_string())],
            Message::Breathe { air } => vec![("air ml/min", air.to_string())],
            Message::Hormone { store } => vec![("mg/min", store.unsigned_abs().to_string())],
        }
    }
}

/// An organ's mass balance since it started: `began + brought + made` must equal `took + used + holds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    /// The initial content.
    pub began: Content,
    /// The inflow with the blood.
    pub brought: Content,
    /// The outflow with the blood.
    pub took: Content,
    /// The amount produced or taken in from outside the body.
    pub made: Content,
    /// The amount consumed or excreted.
    pub used: Content,
    /// The current content.
    pub holds: Content,
}

impl Ledger {
    /// Returns the first substance that does not balance, with its surplus (positive) or deficit (negative).
    pub fn imbalance(&self) -> Option<(Substance, i64)> {
        let surplus = |substance: Substance| {
            let [inputs, outputs] = [[self.began, self.brought, self.made], [self.took, self.used, self.holds]]
                .map(|side| side.iter().map(|part| part.get(substance)).sum::<u64>());
            (substance, outputs as i64 - inputs as i64)
        };
        SUBSTANCES.into_iter().map(surplus).find(|(_, surplus)| *surplus != 0)
    }
}

impl Ledger {
    /// Returns the name of each substance with the amount held.
    pub(crate) fn holdings(&self) -> [(&'static str, u64); SUBSTANCES.len()] {
        SUBSTANCES.map(|substance| (substance.name(), self.holds.get(substance)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_near(actual: f64, expected: f64, tolerance: f64) {
        assert!((actual - expected).abs() <= tolerance, "expected {expected}, got {actual}");
    }

    #[test]
    fn dissociation_curves_match_textbook_values() {
        // Saturation is 97.5%, 75% and 50% at 100, 40 and 26.8 mmHg.
        for (pressure, share) in [(100.0, 0.975), (40.0, 0.75), (26.8, 0.5)] {
            assert_near((oxygen_at(pressure) - 0.03 * pressure) / OXYGEN_CAPACITY, share, 0.01);
        }
        assert_near(carbon_pressure(carbon_at(45.0)), 45.0, 1e-9);
        assert_near(carbon_at(45.0) - carbon_at(40.0), 40.0, 1e-9);
    }

    #[test]
    fn tissue_conserves_substances() {
        let mut tissue = Tissue::new(500, 500, 5_000);
        let mut total = tissue.content;
        let mut outflow = Content::default();
        for beat in 1..1_000u64 {
            let parcel = Content([beat * 7, beat * 5, 3, beat % 11]);
            total.add_all(&parcel);
            outflow.add_all(&tissue.perfuse(10_000 + beat, &parcel));
        }
        outflow.add_all(&tissue.content);
        assert_eq!(outflow, total);
    }

    #[test]
    fn tissue_converges_to_the_inflow_concentration() {
        let mut tissue = Tissue::new(100, 100, 100);
        let parcel = Content::from_concentrations(10_000, [200.0, 480.0, 900.0, 240.0]);
        for _ in 0..200 {
            tissue.perfuse(10_000, &parcel);
        }
        assert_near(tissue.concentration(Substance::Oxygen), 200.0, 0.5);
    }

    #[test]
    fn gas_converges_to_the_alveolar_equation() {
        // 200 ml of carbon dioxide a minute into 4.2 l of air: 863 × 200 / 4200 = 41 mmHg at the end of a breath.
        let (mut gas, mut end_pressure) = (AlveolarGas::new(2_400), 0.0);
        for _ in 0..2_000 {
            gas.content.add(Substance::Carbon, 200_000 / 12);
            gas.content.take(Substance::Oxygen, 250_000 / 12);
            end_pressure = gas.pressure(Substance::Carbon);
            gas.breathe(350.0);
        }
        assert_near(end_pressure, 863.0 * 200.0 / 4_200.0, 0.3);
    }

    #[test]
    fn unbalanced_ledger_names_the_substance() {
        let mut ledger = Ledger { began: Content([5, 0, 0, 0]), holds: Content([5, 0, 0, 0]), ..Ledger::default() };
        assert_eq!(ledger.imbalance(), None);
        ledger.brought.add(Substance::Sugar, 3);
        assert_eq!(ledger.imbalance(), Some((Substance::Sugar, -3)));
    }
}
